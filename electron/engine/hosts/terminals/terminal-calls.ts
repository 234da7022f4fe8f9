import { implement } from '@orpc/server';
import { terminalCalls } from '../../../contract/terminal.ts';
import type { Terminals } from './terminals.ts';

const os = implement(terminalCalls);

export function terminalHandlers(terminals: Terminals) {
  return os.router({
    open: os.open.handler(({ input, signal }) => terminals.open(input, signal)),
    write: os.write.handler(({ input }) => terminals.write(input)),
    resize: os.resize.handler(({ input }) => terminals.resize(input)),
    taken: os.taken.handler(({ input }) => terminals.taken(input)),
  });
}
