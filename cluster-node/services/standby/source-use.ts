/** Asks a source when a client last used it. A Synod node knows that. For etcd, the revision and the metrics show it. */
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { grpcCode } from '../../kv/errors.ts';
import { names } from '../../server/net/names.ts';
import { inspectionCalls, inspectionMethodPath } from '../../shared/contract/clients/inspection.ts';
import type { DutySecrets } from '../../shared/contract/services/duties.ts';
import { STANDBY_KEY_SECRET_NAME, type StandbySource } from '../../shared/contract/services/standby.ts';
import { EtcdUseDetector } from './etcd-use.ts';
import { hasGrpcCode, SourceClient } from './source-client.ts';
import type { SourceTls } from './source-connection.ts';
import type { SourceAccess } from './source.ts';

const METRICS_MS = 3000;
/** etcd's metrics have about 150 kB. */
const MAX_METRICS_LENGTH = 8 << 20;
const REQUEST = Buffer.from(JSON.stringify({ serializable: false }));

interface Deps {
  readonly source: StandbySource;
  readonly secrets: DutySecrets;
  readonly endpoints: () => readonly string[];
  /** The client with which the standby follows. */
  readonly client: SourceClient;
  readonly revision: SourceAccess['revision'];
  readonly signal: AbortSignal;
}

/** The result returns milliseconds, or null without a sign of clients. It rejects unless the source has a quorum. */
export function createSourceUseReader({ source, secrets, endpoints, client, revision, signal }: Deps) {
  const tls = { ca: source.ca, cert: source.cert, key: secrets[STANDBY_KEY_SECRET_NAME] };
  const etcd = new EtcdUseDetector({
    revision,
    readMetrics: () => valuesOf(endpoints().map((endpoint) => fetchMetrics(endpoint, tls))),
    ownCalls: client.keyCalls,
  });
  const nodes = new Map<string, SourceClient>();
  const nodeAt = (endpoint: string) => {
    const node = nodes.get(endpoint) ?? new SourceClient({ ...source, endpoints: () => [endpoint] }, secrets, signal);
    nodes.set(endpoint, node);
    return node;
  };
  return async (): Promise<number | null> => {
    const first = await askNode(client).catch((error: unknown) =>
      hasGrpcCode(error, grpcCode.unimplemented) ? ('etcd' as const) : Promise.reject(error),
    );
    if (first === 'etcd') return (await etcd.wasUsed()) ? 0 : null;
    // Each node knows only its own clients.
    const all = [first, ...(await valuesOf(endpoints().map(nodeAt).map(askNode)))].filter((one) => one !== null);
    return all.length === 0 ? null : Math.min(...all);
  };
}

async function askNode(node: SourceClient): Promise<number | null> {
  const answer = await node.unary(inspectionMethodPath('LastUse'), REQUEST);
  return inspectionCalls.LastUse.answer.parse(JSON.parse(Buffer.from(answer).toString())).usedMsAgo;
}

/** Leaves out the members that fail. */
async function valuesOf<Value>(asked: readonly Promise<Value>[]): Promise<Value[]> {
  return (await Promise.allSettled(asked)).flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
}

async function fetchMetrics(endpoint: string, tls: SourceTls): Promise<string> {
  const url = new URL('/metrics', endpoint);
  const { get } = url.protocol === 'https:' ? await import('node:https') : await import('node:http');
  const request = get(url, { ...tls, agent: false, lookup: names.lookup, signal: AbortSignal.timeout(METRICS_MS) });
  const [response] = (await once(
    request.on('error', () => undefined),
    'response',
  )) as [IncomingMessage];
  let text = '';
  for await (const chunk of response.setEncoding('latin1')) {
    text += String(chunk);
    if (text.length > MAX_METRICS_LENGTH) break;
  }
  return text;
}
