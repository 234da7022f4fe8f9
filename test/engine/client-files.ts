/** What a client has of a cluster: endpoints and copies of three files. */
import { readFileSync } from 'node:fs';
import { EtcdClient } from '../../electron/engine/hosts/etcd/client.ts';
import type { Client } from './engine-under-test.ts';

type Access = (input: { clusterId: string }) => Promise<Awaited<ReturnType<Client['clusters']['access']>>>;

export interface ClientFiles {
  readonly endpoints: readonly string[];
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

export async function copyClientFiles(
  client: { clusters: { access: Access } },
  clusterId: string,
): Promise<ClientFiles> {
  const { endpoints, tls } = await client.clusters.access({ clusterId });
  const read = (path = '') => readFileSync(path, 'utf8');
  return { endpoints, ca: read(tls?.ca), cert: read(tls?.cert), key: read(tls?.key) };
}

/** For each endpoint: whether a new connection with these files is answered. */
export function admitted({ endpoints, ...tls }: ClientFiles, read = { serializable: true }): Promise<boolean[]> {
  return Promise.all(
    endpoints.map(async (endpoint) => {
      const client = new EtcdClient({ endpoint, tls }, { callMs: 20_000, connectMs: 20_000 });
      const answered = client.get('a', read).then(() => true);
      return answered.catch(() => false).finally(() => client.close());
    }),
  );
}

/** Writes a key through the first endpoint, and returns the value that it had. */
export async function swapped({ endpoints, ...tls }: ClientFiles, key: string, value: string): Promise<string> {
  const client = new EtcdClient({ endpoint: endpoints[0] ?? '', tls });
  try {
    const before = await client.get(key);
    await client.put(key, value);
    return Buffer.from(before?.value ?? []).toString();
  } finally {
    client.close();
  }
}
