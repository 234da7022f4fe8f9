/**
 * Stores passwords and passphrases of hosts across restarts, if the operator wants that. The desktop shell encrypts
 * them with the operating system's help. Otherwise they are in memory until the engine ends.
 */
export interface SecretStore {
  /** True if secrets survive the end of the engine. */
  readonly persistent: boolean;
  get(key: string): Promise<string | null>;
  set(key: string, secret: string): Promise<void>;
  delete(key: string): Promise<void>;
}

/**
 * True for answers to prompts that the person wants to keep. Secrets that were given for one run (by host id) are
 * never stored.
 */
const isKept = (key: string): boolean => /^(passphrase|password|sudo):/.test(key);

/**
 * Uses `store` for secrets to keep, and memory for the others. If the store refuses one (for example because the
 * keyring is locked), it is kept in memory, and `onRefusal` gets the reason. A login must not fail because its
 * password could not be stored.
 */
export function layeredSecretStore(store: SecretStore, onRefusal: (reason: string) => void): SecretStore {
  const memory = memorySecretStore();
  return {
    persistent: store.persistent,
    get: async (key) => (await memory.get(key)) ?? (isKept(key) ? await store.get(key) : null),
    set: async (key, secret) => {
      if (!isKept(key)) return await memory.set(key, secret);
      try {
        await store.set(key, secret);
        await memory.delete(key);
      } catch (error) {
        await memory.set(key, secret);
        onRefusal((error as Error).message);
      }
    },
    delete: async (key) => {
      await memory.delete(key);
      if (isKept(key)) await store.delete(key);
    },
  };
}

export function memorySecretStore(): SecretStore {
  const secrets = new Map<string, string>();
  return {
    persistent: false,
    get: async (key) => secrets.get(key) ?? null,
    set: async (key, secret) => void secrets.set(key, secret),
    delete: async (key) => void secrets.delete(key),
  };
}
