/** An operator's jobs, in an order in which each can follow the one before. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DEFAULT_REVISION_BUMP } from '../../../electron/contract/changes/backup.ts';
import { until } from '../../fixtures/until.ts';
import { run } from '../../lab/command.ts';
import type { LabHost } from '../../lab/host.ts';
import type { Lab } from '../../lab/lab.ts';
import { accessSchema, Ledger, type Write } from './ledger.ts';
import type { Operator } from './operator.ts';

const NAME = 'bench';
const CONFIRM = ['--confirm', NAME];
const DRILL = `name: far
steps:
  - isolate: leader
    for: 2 min
  - until: new leader
  - heal: all
  - until: healthy
`;

export interface Site {
  readonly lab: Lab;
  readonly folder: string;
  readonly keys: number;
  readonly operator: Operator;
  /** Has another build of the node. */
  readonly nextOperator: Operator;
  /** Runs and times a job. Does not throw. */
  readonly job: (name: string, work: () => Promise<unknown>) => Promise<void>;
}

/** Throws if a write is lost that no job was allowed to lose. */
export async function doJobs({ lab, folder, keys, operator, nextOperator, job }: Site): Promise<void> {
  const hosts = lab.hosts.slice(0, 3);
  const names = hosts.map(({ name }) => name).join();
  await job('create', () => operator.run(['cluster', 'create', NAME, '--hosts', names, '--place', 'system']));
  const access = accessSchema.parse(await operator.run(['cluster', 'access', NAME]));
  const { ca, cert, key } = access.tls;
  const [endpoint = ''] = access.endpoints;
  const atSwitch = (...words: string[]) => run(['env', ...lab.atSwitch, ...words], { timeoutMs: 3_600_000 });
  await atSwitch(process.execPath, join(import.meta.dirname, 'fill.ts'), String(keys), '1500', endpoint, ca, cert, key);
  using ledger = new Ledger(access, lab.atSwitch);
  const check = async (on: readonly LabHost[], mayLose = (_write: Write) => false) => {
    assert.deepEqual(
      (await ledger.check(on)).missing.filter((write) => !mayLose(write)),
      [],
    );
    const get = ['etcdctl', '--endpoints', endpoint, '--cacert', ca, '--cert', cert, '--key', key, 'get', 'data/'];
    const first = await until('a count', () => atSwitch(...get, '--prefix', '--limit=1', '-w', 'json'), 120_000);
    assert.equal((JSON.parse(first) as { count: number }).count, keys);
  };
  const ofPresentDataSince = (sinceUnixMs: number) => {
    const limit = ledger.highestRevision + DEFAULT_REVISION_BUMP / 2;
    return ({ revision, acknowledgedUnixMs }: Write) => revision < limit && acknowledgedUnixMs >= sinceUnixMs;
  };
  await ledger.served(hosts);

  const [exported, backup, drill] = [join(folder, 'keys.json'), join(folder, 'backup'), join(folder, 'drill.yaml')];
  await job('status', () => operator.run(['cluster', 'status', NAME, '--exit-code']));
  await job('list', () => operator.run(['kv', 'list', 'data/']));
  await job('export', async () => {
    await operator.run(['kv', 'export', 'data/0/', '--out', exported]);
    assert.equal(readFileSync(exported, 'utf8').match(/"data\/0\/\d/g)?.length, 1000);
  });
  const isAfterBackup = ofPresentDataSince(Date.now());
  await job('backup', () => operator.run(['cluster', 'backup', NAME, '--to', backup]));
  await job('restore', () => operator.run(['cluster', 'restore', backup, '--into', NAME, ...CONFIRM]));
  await check(hosts, isAfterBackup);

  writeFileSync(drill, DRILL);
  await job('drill', () => operator.run(['drill', 'run', drill, '--yes']));
  await job('explain', async () => {
    const explanation = JSON.stringify(await operator.run(['incident', 'explain', '--from', '5m']));
    assert.doesNotMatch(explanation, /could not be read/);
  });
  await job('upgrade', () => nextOperator.run(['cluster', 'apply', NAME, '--yes']));
  await check(hosts);
  const replace = ['cluster', 'replace-node', NAME, 'node-3', lab.host(4).name, '--yes'];
  await job('replace', () => nextOperator.run(replace));
  const isAfterCheck = ofPresentDataSince(Date.now());
  await check(hosts.slice(0, 2));

  await Promise.all(lab.hosts.slice(1).map((host) => host.cut()));
  await job('recover', () => nextOperator.run(['cluster', 'recover', NAME, ...CONFIRM]));
  await check([lab.host(1)], isAfterCheck);
}
