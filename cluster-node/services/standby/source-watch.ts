/** Watches all keys of the source. */
import { grpcCode } from '../../kv/errors.ts';
import { REVISION_REQUEST } from '../../shared/contract/clients/revision-request.ts';
import { WatchRequest } from '../../shared/contract/etcd/rpc.ts';
import type { SourceAccess } from './source.ts';
import { hasGrpcCode, type SourceClient } from './source-client.ts';
import type { SourceConnection } from './source-connection.ts';
import { watchResponsesIn } from './watch-responses.ts';

const ALL_KEYS = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };

type Client = Pick<SourceClient, 'unary'> & { connection(): Promise<Pick<SourceConnection, 'body'>> };

export function createSourceWatch(client: Client): SourceAccess['watch'] {
  /**
   * etcd sends a watcher that is behind 1,000 revisions at once, and fails if they exceed 2 GiB. Only then is it asked for
   * fragments, and only until the watch has caught up, because a large deletion would then cost it minutes.
   */
  let needsFragments = false;
  return async function* (fromRevision) {
    // A watch reports an expired token only as text, so another call renews it first.
    await client.unary('/etcdserverpb.KV/Range', REVISION_REQUEST);
    const connection = await client.connection();
    const value = { ...ALL_KEYS, startRevision: BigInt(fromRevision), fragment: needsFragments };
    const request = WatchRequest.encode(WatchRequest.fromPartial({ requestUnion: { $case: 'createRequest', value } }));
    needsFragments = false;
    let sourceRevision: bigint | undefined;
    try {
      for await (const response of watchResponsesIn(connection.body('/etcdserverpb.Watch/Watch', request.finish()))) {
        yield response;
        sourceRevision = response.header?.revision ?? sourceRevision;
        if (value.fragment && !response.fragment && response.events.at(-1)?.kv?.modRevision === sourceRevision) return;
      }
    } catch (error) {
      needsFragments = hasGrpcCode(error, grpcCode.resourceExhausted);
      throw error;
    }
  };
}
