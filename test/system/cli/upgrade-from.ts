/** A release's console and nodes store all that they can, and this release opens it and upgrades the nodes. */
import { execFile } from 'node:child_process';
import { cpSync, existsSync, globSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished } from 'vitest';
import { ETCDCTL } from '../../fixtures/etcd/real-etcd.ts';
import { copyWithSmallRuntime, lightCommand } from '../../fixtures/light.ts';
import { COMMIT_OF, PREVIOUS_RELEASE, releasedCommand } from '../../fixtures/released-bundle.ts';
import { filledIn } from '../../fixtures/released/calls.ts';
import { prepareFiles } from '../../fixtures/released/prepare.ts';
import { Synod } from '../../fixtures/released/synod.ts';

export const VALUE = 'from-the-release';

type Version = keyof typeof COMMIT_OF;

/** `{folder}` and `{recipient}` are filled in. */
const SHOP = `name: shop
hosts: [host-1, host-2, host-3]
peer-port: 12380
client-port: 12379
ca: issuing
client-cas: [company/clients.pem]
settings:
  quota: 1GiB
  heartbeat: 200
  election-timeout: 800
backups:
  keep: 12h
  encrypt-to: [{recipient}]
  to: {folder}
`;

const CREATE_FROM_FILE = [
  'host label host-1 rack=r1',
  'ca import issuing company/issuing.pem company/issuing.key company/root.pem',
  'ca request waiting --out waiting.csr',
  'cluster apply --file shop.yaml --yes',
];

/** What releases since 0.2.0 can store. The restore takes the cluster back to the backup. */
const WRITES = [
  'kv export --out shop.json',
  'auth user add app --yes',
  'cluster access shop --user app',
  'auth revoke --user app --yes',
  'alert silence shop --for 1h',
  'backup test shop',
  'cluster backup shop --to shop.backup',
  'kv put config/set-aside 1',
  'cluster restore shop.backup --into shop --yes',
  'drill save short.yaml',
  'incident thresholds --slow-factor 7',
];

/** Their results depend only on what is stored. The first ones name no cluster. */
const READS = ['ca list', 'backup list --from {folder}/kept', 'drill show short', 'incident thresholds'];
const CLUSTER_READS = ['cluster file shop', 'auth trust', 'cluster set-aside shop'];

interface Extra {
  /** Commands that only some releases have. */
  readonly writes?: readonly string[];
  readonly afterUpgrade?: (call: Call) => Promise<void>;
}

/** For releases since 0.5.0. */
export const WITH_CLIENT_LIMIT: Extra = {
  writes: ['clients limit billing --rate 100 --ttl 1h --yes'],
  async afterUpgrade(call) {
    expect(await call('clients')).toMatchObject({ limits: [{ client: 'billing', rate: 100 }] });
  },
};

/** Returns a temporary folder whose state directory has a lab, and the command line of `version` with a small runtime. */
export async function labOfRelease(version: Version, hosts = 3) {
  const folder = mkdtempSync(join(tmpdir(), 'sy-rel-'));
  const script = lightRelease(version, folder);
  onTestFinished(async () => {
    await new Synod(lightCommand, folder).start(['lab', 'down', '--yes']).ended;
    rmSync(folder, { recursive: true });
  }, 120_000);
  const lab = await new Synod(releasedCommand(), folder).start(['lab', 'up', '--hosts', String(hosts)]).ended;
  expect(lab.exitCode, lab.stderr).toBe(0);
  return { folder, script };
}

export function lightRelease(version: Version, folder: string): string {
  const script = copyWithSmallRuntime(
    join(releasedCommand(COMMIT_OF[version]), '../..'),
    join(folder, version, 'dist'),
  );
  writeFileSync(join(folder, version, 'package.json'), '{"type":"module"}');
  return script;
}

export async function upgradeFrom(version: Version, extra: Extra = {}): Promise<void> {
  const { folder, script } = await labOfRelease(version);
  const [hasUsers, hasFiles] = [version !== '0.1.0', !version.startsWith('0.1.')];
  const needsOutage = COMMIT_OF[version] !== PREVIOUS_RELEASE;
  const values = { folder, recipient: await prepareFiles(folder) };
  writeFileSync(join(folder, 'shop.yaml'), filledIn(SHOP, values));
  writeFileSync(join(folder, 'short.yaml'), 'name: short\nsteps:\n - wait: 100 ms\n');
  const readAll = async (call: Call, lines: readonly string[]) => {
    const results: Record<string, object> = {};
    for (const line of hasFiles ? lines : []) results[line] = withoutRecordingOff(await call(filledIn(line, values)));
    return results;
  };

  const before = await withConsole(script, folder, async (call) => {
    for (const line of hasFiles ? CREATE_FROM_FILE : ['cluster create shop --hosts host-1,host-2,host-3'])
      await call(line);
    const access = await call('cluster access shop');
    await call(`kv put config/limits ${VALUE}`);
    await fillWithEtcdctl(etcdctlFor(access), hasUsers);
    for (const line of hasFiles ? WRITES : ['cluster backup shop --to shop.backup']) await call(line);
    for (const line of extra.writes ?? []) await call(line);
    if (hasFiles) {
      writeFileSync(join(folder, 'written.yaml'), filledIn('{text}', await call('cluster file shop')));
      // The nodes go on taking backups, and a newer one of the same hour replaces this one.
      const stem = filledIn('{backups.0.name}', await call(`backup list --from ${folder}`)).replace(/\.backup.*/, '');
      for (const name of globSync(`${stem}*`, { cwd: folder })) cpSync(join(folder, name), join(folder, 'kept', name));
      expect(await call(`backup list --from ${folder}/kept`)).toMatchObject({ backups: [{}], unknown: [] });
    }
    const [reads, clusterReads] = [await readAll(call, READS), await readAll(call, CLUSTER_READS)];
    return { access, reads, clusterReads, data: await contentsOf(access, hasUsers) };
  });
  expect(JSON.stringify(before.data)).toContain(btoa(VALUE));

  // The lab is of the first release, so the release under test may have saved a copy of its own.
  rmSync(join(folder, 'state/before-upgrade'), { recursive: true, force: true });
  const upgradedAtUnixMs = Date.now();
  await withConsole(lightCommand, folder, async (call) => {
    expect(existsSync(join(folder, 'state/before-upgrade/fleet.db'))).toBe(needsOutage);
    expect(await readAll(call, READS)).toMatchObject(before.reads);
    expect(JSON.stringify(await call('audit'))).toContain('config/limits');
    if (needsOutage) await expectOnlyUpgradeOffered(call, 'shop', upgradedAtUnixMs);
    else expect(await readAll(call, CLUSTER_READS)).toMatchObject(before.clusterReads);

    const applied = await call(`cluster apply shop ${needsOutage ? '--accept-outage' : '--yes'}`);
    expect(applied).toMatchObject({ operation: { state: 'succeeded' } });
    // Exit code 0 says that there is nothing to do.
    await call('cluster plan shop');
    expect(await contentsOf(before.access, hasUsers)).toEqual(before.data);
    expect(await readAll(call, [...READS, ...CLUSTER_READS])).toMatchObject({
      ...before.reads,
      ...before.clusterReads,
    });
    if (hasFiles) {
      expect(await call('alert list shop')).toMatchObject({ silences: [{ host: null }] });
      await call('cluster plan --file shop.yaml');
      await call('cluster plan --file written.yaml');
      expect(await call('kv import shop.json --leased --yes')).toMatchObject({
        tallies: { same: 3, missing: 0, different: 0 },
      });
      const scheduled = filledIn('{backups.0.path}', await call(`backup list --from ${folder}/kept`));
      await call(`backup verify ${scheduled} --identity age.key`);
      await call('cluster undo-restore shop --yes');
      await call('kv get config/set-aside');
    }
    await extra.afterUpgrade?.(call);

    await etcdctlFor(before.access)('del --prefix config/');
    await call('cluster restore shop.backup --into shop --yes');
    expect(await contentsOf(before.access, hasUsers)).toEqual(before.data);
  });
}

/** `cluster file` now also writes this setting when it is off, and some releases left it out. */
function withoutRecordingOff(result: { text?: unknown }): object {
  const { text } = result;
  return typeof text === 'string' ? { ...result, text: text.replace('  record-changes: "off"\n', '') } : result;
}

/** The status names the upgrade, and other commands are refused with it. `sinceUnixMs`: when the old console ended. */
export async function expectOnlyUpgradeOffered(call: Call, cluster: string, sinceUnixMs = 0): Promise<void> {
  const remedies = [{ kind: 'upgradeCluster', cluster }];
  expect(await call(`status ${cluster} --exit-code`, 5)).toMatchObject({
    clusters: [{ health: { headline: 'Needs an upgrade.' }, diagnoses: [], wayOut: { remedies } }],
  });
  for (const line of ['kv get config/limits --cluster', 'node restart node-1 --yes --cluster', 'cluster restart --yes'])
    expect(await call(`${line} ${cluster}`, 1)).toMatchObject({ error: { kind: 'upgradeNeeded', remedies } });
  expect(await call(`cluster apply ${cluster} --yes`, 2)).toMatchObject({
    error: { message: expect.stringMatching(/writes.* stop.*0\.8\.0.*cluster apply .*--accept-outage$/) },
  });
  const { incidents } = (await call('incident list')) as { incidents: { seenAtUnixMs: number }[] };
  expect(incidents.filter(({ seenAtUnixMs }) => seenAtUnixMs >= sinceUnixMs)).toEqual([]);
}

type Etcdctl = (words: string) => Promise<string>;

/** `access`: the result of `cluster access`. */
export function etcdctlFor(access: object, node = 0): Etcdctl {
  const options = `--endpoints={endpoints.${node}} --cacert={tls.ca} --cert={tls.cert} --key={tls.key}`;
  const flags = [...filledIn(options, access).split(' '), '--command-timeout=30s', '--dial-timeout=30s'];
  return async (words) => (await promisify(execFile)(ETCDCTL, [...flags, ...words.split(' ')])).stdout.trim();
}

export async function fillWithEtcdctl(etcdctl: Etcdctl, hasUsers: boolean): Promise<void> {
  const [, lease] = (await etcdctl('lease grant 7200')).split(' ');
  const keys = [
    'put config/colour red',
    'put config/colour grün',
    `put jobs/1 held --lease=${lease}`,
    'put gone 1',
    'del gone',
  ];
  const users = [
    'role add readers',
    'role grant-permission readers read config/ --prefix',
    'user add ann:secret',
    'user grant-role ann readers',
  ];
  for (const line of [...keys, ...(hasUsers ? users : [])]) await etcdctl(line);
}

/** What etcdctl reads from each of the three nodes: the keys with their revisions, the leases, and the users. */
export function contentsOf(access: object, hasUsers: boolean) {
  const read = async (etcdctl: Etcdctl) => {
    const { kvs } = JSON.parse(await etcdctl('get --from-key a -w json')) as { kvs: object[] };
    const leases = [];
    for (const id of (await etcdctl('lease list')).split('\n').slice(1))
      leases.push((await etcdctl(`lease timetolive ${id} --keys`)).replace(/remaining\(\d+s\)/, ''));
    expect(leases).toEqual([expect.stringMatching(/7200s.*jobs\/1/)]);
    const users = [];
    for (const line of hasUsers ? ['user list', 'user get ann', 'role get readers'] : [])
      users.push(await etcdctl(line));
    return { kvs, leases, users };
  };
  return Promise.all([0, 1, 2].map((node) => read(etcdctlFor(access, node))));
}

/** Returns the result of a command, which must end with `exitCode`. */
export type Call = (line: string, exitCode?: number) => Promise<object>;

/** All commands share one engine of `script`, which saves connecting to the hosts for each. */
export async function withConsole<T>(script: string, folder: string, work: (call: Call) => Promise<T>): Promise<T> {
  const synod = new Synod(script, folder);
  const engine = synod.start(['serve']);
  const call: Call = async (line, expected = 0) => {
    const { exitCode, stdout, stderr } = await synod.callQuickly(['--json', ...line.split(' ')]);
    expect(exitCode, `${line}: ${stdout} ${stderr}`).toBe(expected);
    return JSON.parse(stdout) as object;
  };
  try {
    await engine.printed;
    return await work(call);
  } finally {
    synod.close();
    await engine.stop();
  }
}
