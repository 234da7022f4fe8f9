/** Checks several hosts over local SSH servers: each host's measurements, and the connectivity between them. */
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import { labUp } from '../../../electron/engine/hosts/lab/lab.ts';
import type { LabState } from '../../../electron/engine/hosts/lab/lab-state.ts';
import {
  buildResources,
  cleanUp,
  type EngineUnderTest,
  ended,
  makeStateDir,
  startEngine,
} from '../../fixtures/engine/engine-under-test.ts';

describe.skipIf(process.platform !== 'linux')('the host readiness check', { timeout: 120_000 }, () => {
  const stateDir = makeStateDir();
  const ports = { peerPort: 17_480, clientPort: 17_479 };
  let lab: LabState;
  let under: EngineUnderTest;
  let hostIds: string[];

  beforeAll(async () => {
    const resources = await buildResources(join(stateDir, 'dist'));
    const script = resources.labServerPath ?? '';
    lab = await labUp({ root: join(stateDir, 'lab'), hosts: 3, server: { execPath: process.execPath, script } });
    under = await startEngine(stateDir, resources);
    const added = await Promise.all(
      lab.hosts.map(async (host, at) => {
        const address = { name: `op-${at + 1}`, address: host.address, port: host.sshPort, user: lab.user };
        const auth = { kind: 'key', path: lab.clientKeyPath } as const;
        const view = await under.client.hosts.add({ ...address, auth });
        const fingerprint = view.reachability.offeredKey?.fingerprint ?? '';
        return under.client.hosts.trustKey({ hostId: view.hostId, fingerprint });
      }),
    );
    hostIds = added.map((host) => host.hostId);
  });
  afterAll(async () => {
    await under.engine.close();
    await cleanUp(stateDir);
  });

  const check = () =>
    under.client.hosts.preflight({ hostIds, dataDir: null, heartbeatMs: null, electionTimeoutMs: null, ...ports });

  it("measures each host's disk sync, clock and memory, and leaves no files", async () => {
    const { hosts } = await check();
    expect(hosts).toHaveLength(3);
    for (const { items } of hosts) {
      const found = (check: string) => items.find((item) => item.check === check);
      expect(found('disk sync')?.found).toMatch(/^fdatasync p50 [\d.]+ ms, p99 [\d.]+ ms in \d+ samples/);
      expect(found('clock')?.found).toMatch(/from the median of 3 hosts$/);
      expect(found('memory')?.found).toMatch(/[MG]iB of [\d.]+ [MG]iB available$/);
    }
    for (const host of lab.hosts) expect(readdirSync(host.home)).toEqual([]);
  });

  it("tests the peer and client ports between all hosts, and reports a port in use as another program's", async () => {
    const free = (await check()).links;
    expect(free).toHaveLength(3 * 2 * 2);
    for (const link of free) expect(link).toMatchObject({ verdict: 'pass', roundTripMs: expect.any(Number) });

    const server = createServer((socket) => socket.end('HTTP/1.1 400 Bad Request\r\n\r\n'));
    server.listen(ports.peerPort, lab.hosts[1]?.address);
    await once(server, 'listening');
    const taken = (await check()).links.filter((link) => link.found.includes('another program'));
    server.close();
    expect(taken.map((link) => [link.toHostId, link.port])).toEqual([
      [hostIds[1], ports.peerPort],
      [hostIds[1], ports.peerPort],
    ]);
  });

  it('refuses to run a fix whose commands differ from those it showed', async () => {
    const request = { hostId: hostIds[0] ?? '', check: 'swap', fixId: 'swappiness', commands: ['touch ~/oops'] };
    const { operationId } = await runChange(under.client, { kind: 'hostFix', ...request });
    const operation = await ended(under.client, operationId);
    expect(operation).toMatchObject({ state: 'failed', failure: { kind: 'stale', host: 'op-1' } });
    expect(readdirSync(lab.hosts[0]?.home ?? '')).toEqual([]);
  });
});
