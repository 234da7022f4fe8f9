/** Questions to the operator that a login or a command waits for. */
import { eventIterator } from '@orpc/contract';
import * as z from 'zod';
import { call, ownData } from '../model/call.ts';
import { operatorPromptSchema } from '../model/login.ts';

export const promptCalls = {
  /** Open questions to the operator, now and after each change. While no client watches, the engine asks nothing. */
  watch: call({ role: 'admin', ...ownData }).output(eventIterator(z.array(operatorPromptSchema))),
  /**
   * `answers`: one for each field; null: declined. `keep`: save them in the operating system's keyring, if there is
   * one.
   */
  answer: call({ role: 'admin', ...ownData })
    .input(z.object({ promptId: z.string(), answers: z.array(z.string()).nullable(), keep: z.boolean() }))
    .output(z.object({ wasOpen: z.boolean() })),
};
