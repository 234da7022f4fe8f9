/** The secrets of a cluster's duties. They are kept beside its keys, and never in the store. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { type DutiesFile, type Secrets, secretsSchema } from '../../../cluster-node/contract/duties.ts';
import { FailureError } from '../failures/failure.ts';
import type { StoredCluster } from '../store/records.ts';
import { readText, writeDurably } from './key-files.ts';

const FILE = 'secrets.json';

/** `dir`: the folder of the cluster's keys. null: it has no duties. Throws FailureError `storeCorrupt`. */
export async function dutiesOf(dir: string, { duties, name }: StoredCluster): Promise<DutiesFile | null> {
  if (duties === undefined) return null;
  const path = join(dir, FILE);
  const text = await readText(path);
  try {
    return { duties, secrets: secretsSchema.parse(JSON.parse(text ?? '{}')) };
  } catch {
    // The parser's message may quote a secret.
    throw new FailureError({
      kind: 'storeCorrupt',
      message: `${path} is damaged.`,
      nextStep: `Take ${name} over from its hosts again, which have a copy.`,
      remedies: [{ kind: 'adoptCluster', cluster: name }],
    });
  }
}

export async function keepSecrets(dir: string, secrets: Secrets): Promise<void> {
  await mkdir(dir, { recursive: true, mode: 0o700 });
  await writeDurably(join(dir, FILE), JSON.stringify(secrets));
}
