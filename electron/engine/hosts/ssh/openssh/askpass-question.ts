/** Recognises the questions of OpenSSH's client by their text (readpass.c, sshconnect2.c, ssh-sk-client.c). Pure. */

export type AskpassQuestion =
  | { kind: 'passphrase'; keyPath: string }
  /** `login`: "user@host". null: the question does not contain it. */
  | { kind: 'password'; login: string }
  | { kind: 'question'; login: string | null; text: string }
  /** Needs no answer: a hardware key waits for a touch. */
  | { kind: 'notice'; text: string }
  /** A yes/no question. It is always declined, because the operator has not asked for what it would allow. */
  | { kind: 'confirmation' };

/** `hint`: value of $SSH_ASKPASS_PROMPT. */
export function readQuestion(text: string, hint: string): AskpassQuestion {
  if (hint === 'none') return { kind: 'notice', text };
  if (hint === 'confirm' || /\(yes\/no/.test(text)) return { kind: 'confirmation' };
  const keyPath = /^Enter passphrase for (?:key )?'?(.+?)'?: ?$/.exec(text)?.[1];
  if (keyPath !== undefined) return { kind: 'passphrase', keyPath };
  const login = /^(\S+@\S+)'s password: ?$/.exec(text)?.[1];
  if (login !== undefined) return { kind: 'password', login };
  const [, asker, rest] = /^\((\S+@\S+)\) ([^]*)$/.exec(text) ?? [];
  return { kind: 'question', login: asker ?? null, text: rest ?? text };
}
