/** Why a host in the state `authFailed` cannot be used. Often the host was not even contacted. */
import type { Failure } from '../../electron/contract/model/model.ts';

interface LoginProblem {
  readonly word: string;
  readonly sentence: string;
  /** A password or passphrase may help. */
  readonly takesSecret: boolean;
}

const problems: Partial<Record<Failure['kind'], LoginProblem>> = {
  authFailed: { word: 'login refused', sentence: 'The host refused the login.', takesSecret: true },
  passphraseNeeded: { word: 'passphrase needed', sentence: 'The SSH key file needs a passphrase.', takesSecret: true },
  keyFileUnreadable: { word: 'key file unusable', sentence: 'The SSH key file cannot be used.', takesSecret: false },
  badConfiguration: {
    word: 'SSH configuration invalid',
    sentence: 'The SSH configuration cannot be used.',
    takesSecret: false,
  },
  noSshClient: {
    word: 'ssh missing',
    sentence: "Synod cannot use this computer's ssh program, which is required to connect to this host.",
    takesSecret: false,
  },
};

export function loginProblemOf(failure: Pick<Failure, 'kind'> | null): LoginProblem {
  const other = {
    word: 'login unusable',
    sentence: 'The host accepts the login, but does not run commands.',
    takesSecret: false,
  };
  return problems[failure?.kind ?? 'authFailed'] ?? other;
}
