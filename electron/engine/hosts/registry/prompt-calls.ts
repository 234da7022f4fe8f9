import { implement } from '@orpc/server';
import { promptCalls } from '../../../contract/prompts.ts';
import type { Prompts } from './prompts.ts';

const os = implement(promptCalls);

export function promptHandlers(prompts: Prompts) {
  return os.router({
    watch: os.watch.handler(({ signal }) => prompts.watch(signal)),
    answer: os.answer.handler(({ input: { promptId, answers, keep } }) => ({
      wasOpen: prompts.answer(promptId, answers === null ? null : { answers, keep }),
    })),
  });
}
