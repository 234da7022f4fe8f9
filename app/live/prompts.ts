/** Questions of the engine to the operator: passphrases, passwords, one-time codes. */
import type { OperatorPrompt } from '../../electron/contract/model/login.ts';
import { createStore } from '../state/store.ts';
import { followStream } from './follow.ts';

export const pendingPrompts = createStore<readonly OperatorPrompt[]>([]);

/** Keeps `pendingPrompts` current. Called once. The engine asks only while a window follows the prompts. */
export function watchPrompts(): void {
  followStream({
    open: (client, signal) => client.prompts.watch(undefined, { signal }),
    onValue: (open) => pendingPrompts.set(open),
    onError: () => pendingPrompts.set([]),
    whenItEnds: 'reopen',
  });
}
