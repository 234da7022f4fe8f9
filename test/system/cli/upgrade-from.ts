/** A release's console stores all that it can, and this release opens it and upgrades the nodes. */
import { cpSync, globSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { copyWithSmallRuntime, lightCommand } from '../../fixtures/light.ts';
import { COMMIT_OF, releasedCommand } from '../../fixtures/released-bundle.ts';
import { filledIn } from '../../fixtures/released/calls.ts';
import { prepareFiles } from '../../fixtures/released/prepare.ts';
import { Synod } from '../../fixtures/released/synod.ts';

export const VALUE = 'from-the-release';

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

const WRITES = [
  'host label host-1 rack=r1',
  'ca import issuing company/issuing.pem company/issuing.key company/root.pem',
  'ca request waiting --out waiting.csr',
  'cluster apply --file shop.yaml --yes',
  `kv put config/limits ${VALUE}`,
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

/** Their results depend only on what is stored. */
const READS = [
  'ca list',
  'cluster file shop',
  'auth trust',
  'cluster set-aside shop',
  'backup list --from {folder}/kept',
  'drill show short',
  'incident thresholds',
];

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

/** For releases since 0.2.0, which have all of the commands above. */
export async function upgradeFrom(version: keyof typeof COMMIT_OF, extra: Extra = {}): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'sy-rel-'));
  // released-state.test.ts also upgrades hosts with the real runtime.
  const light = copyWithSmallRuntime(join(releasedCommand(COMMIT_OF[version]), '../..'), join(folder, 'dist'));
  writeFileSync(join(folder, 'package.json'), '{"type":"module"}');
  onTestFinished(async () => {
    await new Synod(lightCommand, folder).start(['lab', 'down', '--yes']).ended;
    rmSync(folder, { recursive: true });
  }, 60_000);
  const lab = await new Synod(releasedCommand(), folder).start(['lab', 'up', '--hosts', '3']).ended;
  expect(lab.exitCode, lab.stderr).toBe(0);
  const values = { folder, recipient: await prepareFiles(folder) };
  writeFileSync(join(folder, 'shop.yaml'), filledIn(SHOP, values));
  writeFileSync(join(folder, 'short.yaml'), 'name: short\nsteps:\n - wait: 100 ms\n');
  const reads = READS.map((line) => filledIn(line, values));
  const readAll = async (call: Call) => {
    const results: Record<string, object> = {};
    for (const line of reads) results[line] = await call(line);
    return results;
  };

  const stored = await withConsole(light, folder, async (call) => {
    for (const line of [...WRITES, ...(extra.writes ?? [])]) await call(line);
    writeFileSync(join(folder, 'written.yaml'), filledIn('{text}', await call('cluster file shop')));
    // The nodes go on taking backups, and a newer one of the same hour replaces this one.
    const stem = filledIn('{backups.0.name}', await call(`backup list --from ${folder}`)).replace(/\.backup.*/, '');
    for (const name of globSync(`${stem}*`, { cwd: folder })) cpSync(join(folder, name), join(folder, 'kept', name));
    const results = await readAll(call);
    expect(results[`backup list --from ${folder}/kept`]).toMatchObject({ backups: [{}], unknown: [] });
    return results;
  });

  await withConsole(lightCommand, folder, async (call) => {
    expect(await readAll(call)).toMatchObject(stored);
    expect(await call('cluster apply shop --yes')).toMatchObject({ operation: { state: 'succeeded' } });
    expect(await readAll(call)).toMatchObject(stored);
    expect(await call('kv get config/limits')).toMatchObject({ found: { value: btoa(VALUE) } });
    expect(await call('auth status')).toMatchObject({ users: [{ name: 'app' }] });
    expect(await call('alert list shop')).toMatchObject({ silences: [{ host: null }] });
    // Exit code 0 says that there is nothing to do.
    await call('cluster plan --file shop.yaml');
    await call('cluster plan --file written.yaml');
    expect(await call('kv import shop.json --yes')).toMatchObject({ tallies: { same: 1 } });
    const scheduled = filledIn('{backups.0.path}', await call(`backup list --from ${folder}/kept`));
    await call(`backup verify ${scheduled} --identity age.key`);
    await call('cluster undo-restore shop --yes');
    await call('kv get config/set-aside');
    await extra.afterUpgrade?.(call);
  });
}

/** Returns the result of a command, which must succeed. */
export type Call = (line: string) => Promise<object>;

/** All commands share one engine of `script`, which saves connecting to the hosts for each. */
export async function withConsole<T>(script: string, folder: string, work: (call: Call) => Promise<T>): Promise<T> {
  const synod = new Synod(script, folder);
  const engine = synod.start(['serve']);
  const call: Call = async (line) => {
    const { exitCode, stdout, stderr } = await synod.callQuickly(['--json', ...line.split(' ')]);
    expect(exitCode, `${line}: ${stdout} ${stderr}`).toBe(0);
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
