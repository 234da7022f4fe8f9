/** The secrets of a cluster's duties. They are kept beside its keys, and never in the store. */
import { hash } from 'node:crypto';
import { mkdir, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { tryParseJson } from '../../../../cluster-node/shared/contract/common/parse-json.ts';
import {
  type NodeDuties,
  type DutiesFile,
  serializeDuties,
  dutySecretsSchema,
} from '../../../../cluster-node/shared/contract/services/duties.ts';
import { writeDurably } from '../computer/private-files.ts';
import { FailureError } from '../failures/failure.ts';
import type { StoredCluster } from '../store/records.ts';
import { readTextIfExists } from './key-files.ts';

const FILE = 'secrets.json';
const PENDING = 'secrets-for-';

/** Holds the secrets of exactly these duties while they are being stored. */
function pendingPath(dir: string, duties: NodeDuties): string {
  return join(dir, `${PENDING}${hash('sha256', serializeDuties({ duties, secrets: {} })).slice(0, 16)}.json`);
}

/** `dir`: the folder of the cluster's keys. null: it has no duties. Throws FailureError `storeCorrupt`. */
export async function loadDuties(dir: string, { duties, name }: StoredCluster): Promise<DutiesFile | null> {
  if (duties === undefined) return null;
  const path = join(dir, FILE);
  const text = (await readTextIfExists(pendingPath(dir, duties))) ?? (await readTextIfExists(path));
  const secrets = tryParseJson(dutySecretsSchema, text ?? '{}');
  if (secrets !== null) return { duties, secrets };
  // The failure has no cause, because the parser's message may quote a secret.
  throw new FailureError({
    kind: 'storeCorrupt',
    message: `${path} is damaged.`,
    nextStep: `Adopt ${name} again. Its hosts have a copy of the file.`,
    remedies: [{ kind: 'adoptCluster', cluster: name }],
  });
}

/** Crash-safe: at every point, the stored duties are paired with their own secrets, so no secret is sent to the wrong server. */
export async function saveDutySecrets(
  dir: string,
  { duties, secrets }: DutiesFile,
  storeDuties: () => void,
): Promise<void> {
  await mkdir(dir, { recursive: true, mode: 0o700 });
  await writeDurably(pendingPath(dir, duties), JSON.stringify(secrets));
  storeDuties();
  await writeDurably(join(dir, FILE), JSON.stringify(secrets));
  for (const name of await readdir(dir)) if (name.startsWith(PENDING)) await rm(join(dir, name), { force: true });
}
