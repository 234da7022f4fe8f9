import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import { json } from 'node:stream/consumers';
import { EtcdClient } from '../../../electron/engine/hosts/etcd/client.ts';
import type { ClientTlsFiles } from '../../../electron/engine/state/certificates/cluster-keys.ts';
import type { EngineUnderTest } from '../../fixtures/engine/engine-under-test.ts';

/** The members as a client of the JSON gateway gets them, if the node's certificate has the name `servername`. */
export async function memberList(endpoint: string, tls: ClientTlsFiles | null, servername: string): Promise<unknown> {
  const [ca, cert, key] = [tls?.ca, tls?.cert, tls?.key].map((path) => readFileSync(path ?? ''));
  const options = { method: 'POST', ca, cert, key, servername, agent: false };
  const [answer] = await once(request(`${endpoint}/v3/cluster/member/list`, options).end('{}'), 'response');
  return ((await json(answer)) as { members: unknown }).members;
}

/** As etcd's clients hear of it, from every node under its address of now and by a certificate that names it. */
export async function servingAddresses(under: EngineUnderTest, clusterId: string) {
  const { endpoints, tls } = await under.client.clusters.access({ clusterId });
  if (tls === null) throw new Error('it has no certificates');
  const [ca = '', cert = '', key = ''] = [tls.ca, tls.cert, tls.key].map((path) => readFileSync(path, 'utf8'));
  return Promise.all(
    endpoints.map(async (endpoint) => {
      const client = new EtcdClient({ endpoint, tls: { ca, cert, key } });
      await client.get('a');
      client.close();
      return new URL(endpoint).hostname;
    }),
  );
}
