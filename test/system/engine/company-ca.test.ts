/** A cluster under an intermediate that openssl has made. etcdctl is the client, and trusts only the company's root. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import tls from 'node:tls';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { CONSOLE_USER } from '../../../cluster-node/shared/contract/clients/console-user.ts';
import { previewChange, runChange } from '../../../electron/contract/change-kinds.ts';
import type { TrustChange } from '../../../electron/contract/changes/cas.ts';
import type { NodeView } from '../../../electron/contract/model/model.ts';
import { AS_CLIENT, Company } from '../../fixtures/company-ca.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import { until } from '../../fixtures/until.ts';
import { admitted } from '../../fixtures/engine/client-files.ts';
import { buildResources, snapshotWhere, succeeded, withSmallRuntime } from '../../fixtures/engine/engine-under-test.ts';
import { type Console, Consoles } from '../../fixtures/engine/two-consoles.ts';
import type { Accepted } from '../../../electron/contract/changes/risks.ts';

const BOTH = [true, true];
const NEITHER = [false, false];

describe.runIf(process.platform === 'linux')("a cluster under a company's CA", { timeout: 240_000 }, () => {
  const consoles = new Consoles();
  const company = new Company(join(consoles.dist, 'company'));
  let under: Console;
  let clusterId = '';
  let nodes: readonly NodeView[] = [];
  let endpoints: string[] = [];

  beforeAll(async () => {
    company.make('root').make('issuing', { by: 'root' }).make('staff', { by: 'root' });
    for (const name of ['ann', 'bob']) company.make(name, { by: 'staff', extensions: AS_CLIENT });
    const resources = withSmallRuntime(await buildResources(consoles.dist), consoles.dist);
    await consoles.up(resources, 2);
    under = await consoles.start(resources, ['a1', 'a2']);
    const { client, hosts } = under;
    const files = ['root.pem', 'issuing.key', 'issuing.pem'].map((name) => company.text(name));
    await client.cas.add({ name: 'corp', files, passphrase: null });
    const [peerPort = 0, clientPort = 0] = await freePorts(2);
    const created = await runChange(client, {
      kind: 'clusterCreate',
      name: 'orders',
      hostIds: hosts.map(({ hostId }) => hostId),
      peerPort,
      clientPort,
      ca: 'corp',
      clientCas: [company.text('staff.pem') + company.text('root.pem')],
    });
    await succeeded(client, created.operationId);
    ({ clusterId } = created);
    ({ endpoints } = await client.clusters.access({ clusterId }));
    nodes = (await snapshotWhere(client, ({ clusters }) => clusters[0]?.quorum.working === 2)).clusters[0]?.nodes ?? [];
  }, 240_000);
  afterAll(() => consoles.down());

  const filesOf = (name: string, ...chain: string[]) => ({
    endpoints,
    ca: company.text('root.pem'),
    cert: [name, ...chain].map((one) => company.text(`${one}.pem`)).join(''),
    key: company.text(`${name}.key`),
  });
  const as = (name: string) => [
    '--endpoints',
    endpoints.join(),
    '--cacert',
    company.path('root.pem'),
    '--command-timeout',
    '60s',
    '--dial-timeout',
    '60s',
    '--cert',
    company.path(`${name}.pem`),
    '--key',
    company.path(`${name}.key`),
  ];
  const etcdctl = (...args: string[]) =>
    new Promise<string>((resolve) => execFile('etcdctl', args, (_, out, error) => resolve(`${out}${error}`.trim())));
  const change = async (wanted: TrustChange, risks: Accepted['risks'] = []) =>
    succeeded(
      under.client,
      (await runChange(under.client, { kind: 'trustChange', clusterId, change: wanted }, { accepted: { risks } }))
        .operationId,
    );

  it("serves clients certified by its extra client CA, but not by the company's root, its own intermediate or a sibling intermediate", async () => {
    expect(await etcdctl(...as('ann'), 'put', 'a', '1')).toBe('OK');
    company.make('sibling', { by: 'root' });
    for (const by of ['root', 'issuing', 'sibling']) {
      company.make('eve', { by, extensions: AS_CLIENT });
      expect(await admitted(filesOf('eve', by))).toEqual(NEITHER);
    }
    expect(await previewChange(under.client, { kind: 'clusterApply', cluster: clusterId })).toMatchObject({
      changes: 0,
      refusals: [],
    });
  });

  it('accepts no console or peer certificate that a company CA has signed', async () => {
    const [first, second] = nodes;
    for (const by of ['staff', 'issuing']) {
      const extensions = [...AS_CLIENT, `subjectAltName=URI:synod:${second?.nodeId}`];
      company.make('eve', { by, subject: `/CN=${CONSOLE_USER}`, extensions });
      const { cert, key } = filesOf('eve', by, 'root');
      expect(await admitted(filesOf('eve', by))).toEqual(NEITHER);
      const peer = tls.connect({ host: first?.address, port: first?.peerPort, cert, key, rejectUnauthorized: false });
      expect(String(await once(peer, 'data'))).toContain('its certificate is not of this cluster');
      peer.destroy();
    }
  });

  it('ends the watch of a revoked client, and a node that has missed the revocation learns it from its peer', async () => {
    const watch = spawn('etcdctl', [...as('bob'), 'watch', 'a', '--rev', '1']);
    onTestFinished(() => void watch.kill());
    await once(watch.stdout, 'data');
    const { client } = under;
    const { nodeId = '' } = nodes[1] ?? {};
    const trustFile = consoles.pathAt(1, 'nodes', nodeId, 'tls', 'trust.json');
    const before = readFileSync(trustFile);
    const revocation = { kind: 'revokeFile', file: company.text('bob.pem') } as const;
    await expect(change(revocation)).rejects.toThrow('This refuses bob at');
    await change(revocation, [{ kind: 'lockout' }]);
    const sampled = async () => (await client.fleet.get()).clusters[0]?.nodes.map(({ sample }) => sample) ?? [];
    await until('the end of the watch', async () => (await sampled()).every((one) => one?.clients?.watchers === 0));
    expect([await admitted(filesOf('bob')), await admitted(filesOf('ann'))]).toEqual([NEITHER, BOTH]);

    writeFileSync(trustFile, before);
    const pid = (await sampled())[1]?.pid ?? Number.NaN;
    process.kill(pid, 'SIGKILL');
    await until('a node that has learned it', async () => {
      const sample = (await sampled())[1];
      return sample?.pid !== pid && sample?.certificates?.revoked === 1;
    });
    await until('its client port', async () => !(await admitted(filesOf('ann'))).includes(false));
    expect(await admitted(filesOf('bob'))).toEqual(NEITHER);
  });
});
