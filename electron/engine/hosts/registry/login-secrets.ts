/**
 * Finds the secrets of a login in this order: what the operator gave for the host, earlier answers, and the person at
 * the console. Answers are kept in memory until the engine ends. If the operator wants to keep them longer, they go
 * to the system's store for secrets, if there is one. Secrets are never in logs or errors.
 */
import type { LoginSecrets, SecretCallback } from '../ssh/basics/target.ts';
import type { PromptQueue } from './prompts.ts';
import type { SecretStore } from './secrets.ts';

export interface SecretSources {
  readonly secrets: SecretStore;
  readonly prompts: PromptQueue;
  /** Answers by subject. All hosts share them, so that the same key is asked for only once. */
  readonly answered: Map<string, string>;
}

/**
 * A secret store for a trial login, which leaves the host's stored secret unchanged. `secret`: the secret to try
 * instead, or null to use the stored one.
 */
export function provisionalSecrets(
  secrets: SecretStore,
  { hostId, secret }: { hostId: string; secret: string | null },
) {
  let wasWrong = false;
  return {
    persistent: secrets.persistent,
    get: async (key) => (key !== hostId ? secrets.get(key) : wasWrong ? null : (secret ?? secrets.get(key))),
    set: (key, value) => secrets.set(key, value),
    delete: async (key) => {
      if (key === hostId) wasWrong = true;
      else await secrets.delete(key);
    },
  } satisfies SecretStore;
}

export function loginSecrets(host: { hostId: string; name: string }, sources: SecretSources): LoginSecrets {
  const asked = (question: { kind: 'passphrase' | 'password'; about: string; field: string }): SecretCallback => {
    const key = `${question.kind}:${question.about}`;
    let usedGiven = false;
    return async (wasWrong) => {
      // Deletes a wrong secret, which would otherwise be tried first each time.
      if (wasWrong) await sources.secrets.delete(usedGiven ? host.hostId : key);
      const known = wasWrong ? null : await knownSecret(key, host.hostId, sources);
      usedGiven = known?.isGiven ?? false;
      if (known !== null) return known.secret;
      sources.answered.delete(key);
      const { kind, about, field } = question;
      const canKeep = sources.secrets.persistent;
      const fields = [{ text: field, echo: false }];
      const answer = await sources.prompts.ask({ kind, about, host: host.name, title: '', fields, wasWrong, canKeep });
      const secret = answer?.answers[0] ?? '';
      if (answer === null || secret === '') throw new Error('no answer');
      sources.answered.set(key, secret);
      if (answer.keep && sources.secrets.persistent) await sources.secrets.set(key, secret);
      return secret;
    };
  };
  return {
    passphrase: (path) => asked({ kind: 'passphrase', about: path, field: 'Passphrase' }),
    password: (login) => asked({ kind: 'password', about: login, field: 'Password' }),
    answer: (login) => async (questions) => {
      const { title, instructions, prompts } = questions;
      const answer = await sources.prompts.ask({
        kind: 'questions',
        about: login,
        host: host.name,
        title: [title, instructions].filter((text) => text !== '').join(': '),
        fields: prompts.map(({ text, echo }) => ({ text, echo })),
        wasWrong: false,
        canKeep: false,
      });
      return answer?.answers ?? null;
    },
  };
}

/** null: no secret is known. `isGiven`: the operator gave the secret for this host, so it answers any of the host's prompts. */
async function knownSecret(
  key: string,
  hostId: string,
  { answered, secrets }: SecretSources,
): Promise<{ secret: string; isGiven: boolean } | null> {
  // A secret that was given for the host is its password, or the passphrase of its key file.
  const given = await secrets.get(hostId);
  if (given !== null) return { secret: given, isGiven: true };
  const secret = answered.get(key) ?? (await secrets.get(key));
  return secret === null ? null : { secret, isGiven: false };
}
