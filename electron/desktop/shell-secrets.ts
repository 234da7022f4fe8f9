/**
 * A store of secrets that asks the shell, because only Electron's main process can use the operating system's
 * encryption.
 */
import type { SecretStore } from '../engine/hosts/registry/secrets.ts';
import type { ToEngineMessage, ToShellMessage } from './shell-messages.ts';

type Question =
  | { readonly kind: 'secretGet' | 'secretDelete'; readonly hostId: string }
  | { readonly kind: 'secretSet'; readonly hostId: string; readonly secret: string };

interface Asked {
  readonly resolve: (secret: string | null) => void;
  readonly reject: (error: Error) => void;
}

export interface DesktopSecretsClient {
  readonly store: SecretStore;
  /** Handles the shell's answers and ignores other messages. */
  settle(message: ToEngineMessage): void;
}

/** `persistent`: the operating system offers encryption, so secrets outlive the engine. */
export function createDesktopSecretsClient(shell: {
  tell: (message: ToShellMessage) => void;
  persistent: boolean;
}): DesktopSecretsClient {
  const waiting = new Map<number, Asked>();
  let lastId = 0;
  const ask = (question: Question) =>
    new Promise<string | null>((resolve, reject) => {
      lastId += 1;
      waiting.set(lastId, { resolve, reject });
      shell.tell({ ...question, id: lastId });
    });
  return {
    store: {
      persistent: shell.persistent,
      get: (hostId) => ask({ kind: 'secretGet', hostId }),
      set: async (hostId, secret) => void (await ask({ kind: 'secretSet', hostId, secret })),
      delete: async (hostId) => void (await ask({ kind: 'secretDelete', hostId })),
    },
    settle: (message) => {
      if (message.kind !== 'secretReply' && message.kind !== 'secretFailed') return;
      const asked = waiting.get(message.id);
      waiting.delete(message.id);
      if (message.kind === 'secretReply') asked?.resolve(message.secret);
      else asked?.reject(new Error(message.message));
    },
  };
}
