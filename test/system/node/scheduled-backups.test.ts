/** Real nodes take a backup, copy it and send it to a folder. The real `age` decrypts it. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { backupName } from '../../../cluster-node/shared/contract/services/backups.ts';
import { serializeDuties } from '../../../cluster-node/shared/contract/services/duties.ts';
import { decryptAgeFile, createEncryptingSink } from '../../../electron/engine/backups/age.ts';
import { readBackup } from '../../../electron/engine/backups/backup-file.ts';
import { createTestCluster, type TestCluster, type TestNode } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';

const DAY_MS = 86_400_000;
const hasAge = existsSync('/usr/bin/age');
const VALUE = 'a value that hosts must not read in old backups';

let cluster: TestCluster;
let recipient = '';
const at = (...names: string[]) => join(cluster.root, ...names);
const age = (...words: string[]) => execFileSync('age', words, { maxBuffer: 2 ** 26 });

beforeAll(async () => {
  cluster = await createTestCluster(3, { backupEveryMs: 7 * DAY_MS, electionTimeoutMs: 1000 });
  if (!hasAge) return;
  execFileSync('age-keygen', ['-o', at('key')], { stdio: 'ignore' });
  recipient = String(execFileSync('age-keygen', ['-y', at('key')])).trim();
});
afterAll(() => cluster.close());

function tested(node: TestNode, testId: string) {
  return until('the end of the test', async () => {
    const answer = await node.admin('testBackup', { testId, timeoutMs: 1000 });
    return answer.state !== 'running' && answer;
  });
}

test.skipIf(!hasAge)('a backup is encrypted, on two hosts and at the destination', { timeout: 120_000 }, async () => {
  const keep = { hours: 0, days: 0, weeks: 0 };
  const backups = { keep, recipients: [recipient], store: { kind: 'folder' as const, path: at('store') } };
  for (const { dir } of cluster.nodes)
    writeFileSync(join(dir, 'duties.json'), serializeDuties({ duties: { revision: 1, backups }, secrets: {} }));
  mkdirSync(at('store'));
  const nameOf = (daysAgo: number, clusterId = 'c-test0001') =>
    backupName({ clusterId, clusterName: 'test', isEncrypted: false, createdAtUnixMs: Date.now() - daysAgo * DAY_MS });
  const [expired, ofOther, savedByHand] = [nameOf(30), nameOf(30, 'c-other001'), nameOf(31)];
  const noted = [expired, ofOther, nameOf(20), nameOf(10)].flatMap((name) => [name, `${name}.json`]);
  for (const name of [...noted, savedByHand, 'by-hand.backup']) writeFileSync(at('store', name), 'x');

  const node = await cluster.begin();
  await until('the duties', async () => (await node.sample()).dutiesRevision === 1);
  const client = cluster.client(node);
  await until('a put', () => client.put('key', VALUE.repeat(10_000)).then(() => true)).finally(() => client.close());
  const answer = await tested(node, 'first');
  if (answer.state !== 'taken') throw new Error(answer.reason);
  const { name, revision } = answer.note;

  const stored = readdirSync(at('store'));
  expect(stored).toEqual(expect.arrayContaining([name, `${name}.json`, ofOther, savedByHand, 'by-hand.backup']));
  expect(stored.filter((one) => one.startsWith(expired))).toEqual([]);
  const encrypted = readFileSync(at('store', name));
  expect(encrypted.includes(VALUE)).toBe(false);
  writeFileSync(at('plain'), age('-d', '-i', at('key'), at('store', name)));
  expect(readFileSync(at('plain')).includes(VALUE)).toBe(true);
  expect(await readBackup(at('plain'))).toMatchObject({ clusterName: 'test', revision });
  await expect(readBackup(at('store', name))).rejects.toMatchObject({ failure: { kind: 'identityNeeded' } });

  const hasIt = ({ dir }: TestNode) => existsSync(join(dir, 'data/backups', `${name}.json`));
  const second = await until('a copy', () => cluster.nodes.find((one) => one !== node && hasIt(one)), 90_000);
  expect(readFileSync(join(second.dir, 'data/backups', name)).equals(encrypted)).toBe(true);
  expect((await second.sample()).backups).toMatchObject({ lastAtUnixMs: expect.any(Number), trouble: null });
});

test.skipIf(!hasAge)('backups encrypted by Synod can be decrypted by the age tool, and the reverse', async () => {
  const text = VALUE.repeat(5000);
  await using file = await open(at('ours.age'), 'wx');
  const sink = await createEncryptingSink(file, [recipient]);
  await sink.write(Buffer.from(text));
  await sink.end();
  expect(String(age('-d', '-i', at('key'), at('ours.age')))).toBe(text);

  writeFileSync(at('text'), text);
  const theirs = age('-r', recipient, at('text'));
  const opened = (bytes: Buffer, identity = readFileSync(at('key'), 'utf8')) => {
    writeFileSync(at('theirs.age'), bytes);
    return decryptAgeFile({ path: at('theirs.age'), name: 'theirs.age' }, { identity, to: at('back') });
  };
  await opened(theirs);
  expect(readFileSync(at('back'), 'utf8')).toBe(text);
  await expect(opened(theirs.subarray(0, -100))).rejects.toMatchObject({ failure: { kind: 'badBackup' } });
  const other = String(execFileSync('age-keygen', { stdio: ['ignore', 'pipe', 'ignore'] }));
  await expect(opened(theirs, other)).rejects.toMatchObject({ failure: { kind: 'identityNeeded' } });
});
