import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { DutiesFile } from '../../../../cluster-node/shared/contract/services/duties.ts';
import type { StoredCluster } from '../store/records.ts';
import { loadDuties, saveDutySecrets } from './duty-secrets.ts';

const fileFor = (host: string): DutiesFile => ({
  duties: { revision: 1, proxy: { url: `http://${host}.test`, user: 'ops', except: [] } },
  secrets: { 'proxy/password': `for ${host}` },
});

function crash(): never {
  throw new Error('crash');
}

it("each saved version of a cluster's alert and backup settings still loads its own secrets after crashes during a save", async () => {
  const dir = mkdtempSync(join(tmpdir(), 'synod-duty-secrets-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const read = (host: string) => loadDuties(dir, { duties: fileFor(host).duties } as StoredCluster);
  await saveDutySecrets(dir, fileFor('a'), () => {});
  for (const host of ['b', 'c']) await expect(saveDutySecrets(dir, fileFor(host), crash)).rejects.toThrow('crash');
  for (const host of ['a', 'b', 'c']) expect(await read(host)).toEqual(fileFor(host));

  await saveDutySecrets(dir, fileFor('d'), () => {});
  expect(await read('d')).toEqual(fileFor('d'));
  expect(readdirSync(dir)).toEqual(['secrets.json']);
});
