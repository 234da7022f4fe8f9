/** Lets the demo's writer work on a cluster that a command has described, with one worker for each node. */
import { readFileSync } from 'node:fs';
import type { TlsFiles } from '../../electron/cli/demo/endpoints.ts';
import { Writer } from '../../electron/cli/demo/writer.ts';
import { EtcdClient } from '../../electron/engine/hosts/etcd/client.ts';

export interface Writes {
  readonly acknowledged: () => number;
  readonly stop: () => Promise<void>;
}

interface Reach {
  readonly endpoints: readonly string[];
  readonly tls: TlsFiles;
}

/** One for each node. */
export function clientsOf({ endpoints, tls: files }: Reach): EtcdClient[] {
  const read = (path: string) => readFileSync(path, 'utf8');
  const tls = { ca: read(files.ca), cert: read(files.cert), key: read(files.key) };
  const urls = endpoints.map((endpoint) => (endpoint.includes('://') ? endpoint : `https://${endpoint}`));
  return urls.map((endpoint) => new EtcdClient({ endpoint, tls }, { callMs: 2000, connectMs: 1000 }));
}

export function startWrites(reach: Reach, pauseMs = 20): Writes {
  const clients = clientsOf(reach);
  const entryOf = (worker: number, sequence: number) => [`load/${worker}/${sequence}`, 'x'.repeat(64)] as const;
  const writer = new Writer(clients, { pauseMs, entryOf }).start(clients.length);
  return {
    acknowledged: () => writer.acknowledged.size,
    stop: async () => {
      await writer.stop();
      for (const client of clients) client.close();
    },
  };
}
