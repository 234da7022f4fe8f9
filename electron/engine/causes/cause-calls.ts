import { implement } from '@orpc/server';
import { causeCalls } from '../../contract/causes.ts';
import type { Causes } from './causes.ts';

const os = implement(causeCalls);

export function causeHandlers(causes: Causes) {
  return os.router({ explain: os.explain.handler(({ input }) => causes.explain(input)) });
}
