/** A cluster comes from a file, on hosts that the fleet does not know, and follows the file's changes. */
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { parse } from 'yaml';
import { type ChangeRequestOf, previewChange, runChange } from '../../../electron/contract/change-kinds.ts';
import { isClusterFilePlanEmpty } from '../../../electron/contract/changes/cluster-files.ts';
import type { Accepted } from '../../../electron/contract/changes/risks.ts';
import { AS_AUTHORITY, Company } from '../../fixtures/company-ca.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import { deletionOf, INTERRUPTION } from '../../fixtures/engine/changes.ts';
import { buildResources, succeeded, withSmallRuntime } from '../../fixtures/engine/engine-under-test.ts';
import { type Console, Consoles } from '../../fixtures/engine/two-consoles.ts';

const consoles = new Consoles();
let client: Console['client'];

beforeAll(async () => {
  const resources = withSmallRuntime(await buildResources(consoles.dist), consoles.dist);
  await consoles.up(resources, 2);
  ({ client } = await consoles.start(resources, []));
}, 120_000);
afterAll(() => consoles.down(), 60_000);

const given = (file: object) => ({ text: JSON.stringify(file), source: 'orders.yaml' });
const failure = (kind: string) => ({ data: { kind } });
const preview = (input: ReturnType<typeof given>) => previewChange(client, { kind: 'clusterFileApply', ...input });

async function orderFor(file: object): Promise<ChangeRequestOf<'clusterFileApply'>> {
  const { hash, refusals } = await preview(given(file));
  expect(refusals).toEqual([]);
  return { kind: 'clusterFileApply', ...given(file), plan: hash ?? '' };
}

async function apply(
  order: ChangeRequestOf<'clusterFileApply'>,
  risks: Accepted['risks'] = [],
  why?: string,
): Promise<void> {
  await succeeded(client, (await runChange(client, order, { accepted: { risks }, why })).operationId);
}

it('applying a declarative cluster file creates the cluster, and later edits take effect only when their risks are accepted', {
  timeout: 240_000,
}, async () => {
  const [peerPort, clientPort] = await freePorts(2);
  const [db1, db2] = ['db1', 'db2'].map((name, at) => {
    const { address, port, user } = consoles.addressOf(at, name);
    return { name, address, port, user, key: consoles.lab.clientKeyPath, labels: { rack: `r${at + 1}` } };
  });
  const company = new Company(join(consoles.dist, 'ca'))
    .make('root')
    .make('old', { by: 'root' })
    .make('new', { by: 'root' });
  const files = ['old.pem', 'old.key', 'root.pem'].map((file) => company.text(file));
  await client.cas.add({ name: 'old', files, passphrase: null });
  const first = {
    name: 'orders',
    ca: 'old',
    'peer-port': peerPort,
    'client-port': clientPort,
    'client-cas': [company.text('old.pem')],
    settings: { heartbeat: 60 },
  };

  const wrongKey = { ...first, hosts: [{ ...db1, fingerprint: `SHA256:${'A'.repeat(43)}` }] };
  expect(await preview(given(wrongKey))).toMatchObject({ newHosts: [{ name: 'db1' }] });
  await expect(client.clusterFiles.addHosts(given(wrongKey))).rejects.toMatchObject(failure('hostKeyMismatch'));
  expect((await client.fleet.get()).hosts).toEqual([]);
  const { waiting } = await client.clusterFiles.addHosts(given({ ...first, hosts: [db1, db2] }));
  const [one, two] = [db1, db2].map((host, at) => ({
    ...host,
    fingerprint: waiting[at]?.reachability.offeredKey?.fingerprint,
  }));
  await expect(apply(await orderFor({ ...first, hosts: [one] }))).rejects.toMatchObject(failure('refused'));
  expect(await client.clusterFiles.addHosts(given({ ...first, hosts: [one, two] }))).toEqual({ waiting: [] });
  await apply(await orderFor({ ...first, hosts: [one] }));

  const { clusterId = '' } = (await client.fleet.get()).clusters[0] ?? {};
  const { text } = await client.clusterFiles.write({ clusterId });
  expect(parse(text)).toMatchObject({ ...first, hosts: [one], settings: { heartbeat: '60ms' } });
  expect(isClusterFilePlanEmpty(await preview({ text, source: 'written' }))).toBe(true);
  const { refusals } = await preview(given({ ...wrongKey, ca: undefined, place: 'system', 'peer-port': 1234 }));
  expect(refusals.join()).toMatch(
    /does not have the key.*"place" cannot change.*"peer-port" cannot change.*"ca" cannot change/,
  );

  const constrained = [...AS_AUTHORITY, 'nameConstraints=critical,permitted;IP:192.0.2.0/255.255.255.0'];
  company.make('namesake', { subject: '/O=Example/CN=root' }).make('foreign', { by: 'namesake' });
  company.make('narrow', { by: 'root', extensions: constrained });
  const refusalsUnder = async (ca: string, root: string) => {
    const chain = [`${ca}.pem`, `${ca}.key`, `${root}.pem`].map((file) => company.text(file));
    await client.cas.add({ name: ca, files: chain, passphrase: null });
    return (await preview(given({ ...first, ca, hosts: [one] }))).refusals.join();
  };
  expect(await refusalsUnder('foreign', 'namesake')).toContain('another root');
  expect(await refusalsUnder('narrow', 'root')).toContain(`is not allowed to sign for ${db1?.address}`);
  expect(await refusalsUnder('new', 'root')).toBe('');

  const second = {
    ...first,
    'client-cas': [company.path('new.pem')],
    hosts: [{ name: 'db2', labels: { site: 'a' } }],
    settings: { quota: '64MiB' },
  };
  const order = await orderFor(second);
  const { risks = [] } = await preview(given(second));
  expect(risks).toEqual(
    expect.arrayContaining([deletionOf('node-1'), INTERRUPTION].map((risk) => expect.objectContaining(risk))),
  );
  const without = (refused: string) => risks.filter(({ kind }) => kind !== refused);
  await expect(apply(order, without('deletion'))).rejects.toMatchObject(failure('notConfirmed'));
  await expect(apply(order, without('interruption'))).rejects.toMatchObject(failure('notAgreed'));
  await expect(apply(order, without('lockout'))).rejects.toMatchObject(failure('notAgreed'));
  await expect(apply({ ...order, plan: 'abcd' }, risks)).rejects.toMatchObject(failure('stalePlan'));
  await apply(order, risks, 'the second file');

  const entries = await client.audit.list({ limit: 50, search: 'the second file' });
  const releasing = entries.filter(({ commands }) =>
    commands.some(({ command }) => command.includes('release the operation lock')),
  );
  expect(entries.map(({ kind }) => kind)).toEqual(expect.arrayContaining(['membersChange', 'clusterCreate']));
  expect(releasing.map(({ title }) => title)).toEqual(['Apply the cluster file for orders']);
  expect(consoles.namesAt('locks').flat()).toEqual([]);

  expect(isClusterFilePlanEmpty(await preview(given(second)))).toBe(true);
  expect(parse((await client.clusterFiles.write({ clusterId })).text).hosts).toEqual([
    { ...two, labels: { site: 'a' } },
  ]);
  const trust = { ca: { name: 'old' }, clientCas: [{ subject: expect.stringContaining('CN=new') }] };
  expect(await client.cas.ofCluster({ clusterId })).toMatchObject(trust);
  const [left, [nodeId = ''] = []] = consoles.namesAt('nodes');
  expect(left).toEqual([]);
  const config = JSON.parse(consoles.filesAt('nodes', nodeId, 'config.json')[1] ?? '');
  expect(config).toMatchObject({ quotaBytes: 64 << 20, heartbeatMs: 50 });
});
