/** Faults that a node injects into client connections, as real connections to the client port see them. */
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import http2 from 'node:http2';
import https from 'node:https';
import { text } from 'node:stream/consumers';
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { NodeFaults } from '../../../../cluster-node/server/admin/node-faults.ts';
import { createClientServer } from '../../../../cluster-node/server/api/client-server.ts';
import { defaultClientServerLimits } from '../../../../cluster-node/server/api/limits/server-limits.ts';
import { LinkFaultFilter } from '../../../../cluster-node/server/peer/link-filter.ts';
import { nodeFaultSchema } from '../../../../cluster-node/shared/contract/faults/fault.ts';
import { DiskFaultGate } from '../../../../cluster-node/storage/disk-gate.ts';
import {
  clientApiLeafRequest,
  createCertificateAuthority,
  issueCertificate,
  userLeafRequest,
} from '../../../../electron/engine/state/certificates/certificates.ts';
import { base64 } from '../../../fixtures/etcd/any-call.ts';
import { SingleMachinePort } from '../../../fixtures/etcd/single-machine-port.ts';
import { until } from '../../../fixtures/until.ts';

const [HIT, OTHER] = ['127.0.0.7', '127.0.0.8'];
const faultId = 'f-00000001';
const key = base64('k');
let keys: Record<'node' | 'user', { ca: string; cert: string; key: string }>;

beforeAll(async () => {
  const authority = await createCertificateAuthority('c-aaaaaaaa', Date.now());
  const texts = async (leaf: Parameters<typeof issueCertificate>[1]) => {
    const pair = await issueCertificate(authority, leaf, Date.now());
    return { ca: authority.certificate, cert: pair.certificate, key: pair.key };
  };
  keys = {
    node: await texts(clientApiLeafRequest('n-aaaaaaaa', '127.0.0.1')),
    user: await texts(userLeafRequest('api')),
  };
});

type Call = (method: string, body: object) => Promise<string>;

/** Each keeps one connection. */
const clients: Record<string, (origin: string, localAddress: string) => Call> = {
  'HTTP/1.1': (origin, localAddress) => {
    const agent = new https.Agent({ ...keys.user, localAddress, keepAlive: true });
    onTestFinished(() => agent.destroy());
    return async (method, body) => {
      const request = https.request(`${origin}/v3/kv/${method}`, { agent, method: 'POST' }).end(JSON.stringify(body));
      return text((await once(request, 'response'))[0] as IncomingMessage);
    };
  },
  'HTTP/2': (origin, localAddress) => {
    const options = { ...keys.user, localAddress };
    const session = http2.connect(origin, options).on('error', () => undefined);
    onTestFinished(() => session.destroy());
    return async (method, body) =>
      text(session.request({ ':method': 'POST', ':path': `/v3/kv/${method}` }).end(JSON.stringify(body)));
  },
};

describe.each(Object.entries(clients))('injected client faults over %s', { timeout: 60_000 }, (_, connect) => {
  async function serve() {
    const server = createClientServer(new SingleMachinePort(), keys.node, {
      ...defaultClientServerLimits,
      newcomerMs: 60_000,
    });
    const origin = `https://127.0.0.1:${await server.listen({ host: '127.0.0.1', port: 0 })}`;
    const faults = new NodeFaults({
      clients: server.filter,
      filter: new LinkFaultFilter(1),
      gate: new DiskFaultGate(),
      downtime: { arm: vi.fn(), endProcess: vi.fn() },
      random: Math.random,
      nowMs: () => performance.now(),
      onEnd: vi.fn(),
    });
    onTestFinished(() => {
      faults.close();
      return server.close(10);
    });
    const inject = (fields: object, ttlMs = 600_000) => {
      const fault = nodeFaultSchema.parse({
        clients: [],
        networks: ['127.0.0.4/30', '::/0'],
        actsIn: 'node',
        ...fields,
      });
      faults.inject({ faultId, fault, ttlMs });
    };
    return { faults, inject, from: (address: string) => connect(origin, address) };
  }

  it.each(['old', 'new'])(
    'a cut blocks a write on the targeted %s connection until it is healed, and spares other clients',
    async (age) => {
      const { faults, inject, from } = await serve();
      const hit = from(HIT);
      if (age === 'old') await hit('range', { key });
      inject({ kind: 'cutClients' });
      const value = base64('x'.repeat(600_000));
      const put = hit('put', { key, value });
      await until('the cut bites', async () => faults.list()[0]?.hasBitten);
      expect(await from(OTHER)('range', { key })).not.toContain('kvs');
      faults.heal(faultId);
      await put;
      expect((await hit('range', { key })).includes(value)).toBe(true);
    },
  );

  it('a second cut of client traffic also blocks a connection that was opened during a first cut that has expired', async () => {
    const { faults, inject, from } = await serve();
    inject({ kind: 'cutClients' }, 200);
    const hit = from(HIT);
    await hit('range', { key });
    faults.heal(faultId);
    inject({ kind: 'cutClients' });
    const put = hit('put', { key });
    await until('the cut bites', async () => faults.list()[0]?.hasBitten);
    expect(await from(OTHER)('range', { key })).not.toContain('kvs');
    faults.heal(faultId);
    expect(await put).toContain('revision');
  });

  it('an injected client latency delays responses, which still arrive complete', async () => {
    const { inject, from } = await serve();
    const value = base64(Array.from({ length: 100_000 }, (_, at) => at).join());
    const hit = from(HIT);
    await hit('put', { key, value });
    inject({ kind: 'slowClients', delayMs: 40, jitterMs: 10 });
    const beganMs = performance.now();
    await hit('range', { key: base64('none') });
    expect(performance.now() - beganMs).toBeGreaterThanOrEqual(30);
    expect((await hit('range', { key })).includes(value)).toBe(true);
  });

  it('an injected connection reset closes old and new connections before their writes are applied', async () => {
    const { faults, inject, from } = await serve();
    const old = from(HIT);
    await old('range', { key });
    inject({ kind: 'resetClients' });
    for (const hit of [old, from(HIT)]) expect(await hit('put', { key }).catch(() => '')).toBe('');
    expect(await from(OTHER)('range', { key })).toContain('revision');
    faults.heal(faultId);
    expect(await from(HIT)('range', { key })).not.toContain('kvs');
  });
});
