/** The options that help against a kind of failure. The engine knows no options: its advice is for the window, too. */
import type { Failure } from '../contract/model.ts';
import { again, type OtherOptions } from './again.ts';

const hints: Readonly<Record<string, readonly [lead: string, options: OtherOptions]>> = {
  authoritiesDiffer: ['Run', { '--authority': 'FINGERPRINT' }],
  fileExists: ['To replace a regular file', { '--force': true }],
  notAgreed: ['To accept it', { '--accept-outage': true }],
  sudoPasswordNeeded: ['In a script', { '--sudo-password-stdin': true }],
  whichCluster: ['Run', { '--cluster': 'NAME' }],
};

/** The failure's next step, followed by the typed command with the option that helps. */
export function withHint({ kind, nextStep }: Pick<Failure, 'kind' | 'nextStep'>, typed?: readonly string[]): string {
  const hint = hints[kind];
  return hint === undefined ? nextStep : `${nextStep}\n${hint[0]}: ${again(hint[1], typed)}`;
}
