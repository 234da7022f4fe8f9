import { expect, it } from 'vitest';
import { loginSecrets, provisionalSecrets } from './login-secrets.ts';
import { PromptQueue } from './prompts.ts';
import { memorySecretStore } from './secrets.ts';

it.for([['new'], [null]] as const)(
  "a host's stored secret is kept if trying another login with the secret %s fails",
  async ([secret]) => {
    const host = { hostId: 'h-aaaaaaaa', name: 'db1' };
    const live = memorySecretStore();
    await live.set(host.hostId, 'old');
    const secrets = provisionalSecrets(live, { hostId: host.hostId, secret });
    const password = loginSecrets(host, { secrets, prompts: new PromptQueue(), answered: new Map() }).password(
      'ops@db1:22',
    );
    expect(await password(false)).toBe(secret ?? 'old');
    // The wrong password is not tried again, and there is nobody to ask.
    await expect(password(true)).rejects.toThrow('no answer');
    expect(await secrets.get(host.hostId)).toBeNull();
    expect(await live.get(host.hostId)).toBe('old');
  },
);
