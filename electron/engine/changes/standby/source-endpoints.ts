/** Tells the endpoints of etcd's members from a gRPC proxy or a load balancer in front of them. */
import * as pb from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import { EtcdCallError } from '../../hosts/etcd/call-error.ts';
import type { EtcdChannel } from '../../hosts/etcd/client.ts';

const WATCH_ID = 4711n;
/** gRPC's codes for a cancelled call and an unknown error. */
const ENDED_BY_PROXY = new Set<number | null>([1, 2]);

/** Who has answered one call to an endpoint. */
export interface EndpointAnswer {
  readonly endpoint: string;
  readonly memberId: bigint;
}

/**
 * etcd's grpc-proxy merges and cuts off watches, and may show only a part of the keys, so it cannot be followed. Unlike a
 * member, it ignores the id that a watch asks for, or ends the watch as soon as the request is complete.
 */
export async function isGrpcProxy(channel: Pick<EtcdChannel, 'stream'>): Promise<boolean> {
  const value = { key: Uint8Array.of(0), watchId: WATCH_ID };
  const request = pb.WatchRequest.encode(
    pb.WatchRequest.fromPartial({ requestUnion: { $case: 'createRequest', value } }),
  );
  try {
    for await (const message of channel.stream('/etcdserverpb.Watch/Watch', request.finish())) {
      const { watchId, canceled } = pb.WatchResponse.decode(message);
      return !canceled && watchId !== WATCH_ID;
    }
  } catch (error) {
    if (!(error instanceof EtcdCallError && ENDED_BY_PROXY.has(error.code))) throw error;
  }
  return true;
}

/**
 * The endpoints that may be a load balancer. Its health checks drop a frozen source, which a failed promotion must still
 * reach to thaw it. null: the source has several members, and is reached only in that way.
 */
export function indirectEndpointsOf(
  answers: readonly EndpointAnswer[],
  members: readonly Pick<pb.Member, 'ID' | 'clientURLs'>[],
): string[] | null {
  const seen = Array.from(
    Map.groupBy(answers, ({ endpoint }) => endpoint),
    ([endpoint, same]) => {
      const [memberId, other] = new Set(same.map((one) => one.memberId));
      return { endpoint, memberId: other === undefined ? memberId : undefined };
    },
  );
  const steady = seen.filter(({ memberId }) => memberId !== undefined);
  const advertised = steady.filter(({ endpoint, memberId }) =>
    members.every(({ ID, clientURLs }) => clientURLs.includes(endpoint) === (ID === memberId)),
  );
  // Behind NAT, the members are reached at addresses that they do not advertise.
  const isForwarded = new Set(steady.map(({ memberId }) => memberId)).size > 1;
  const direct = advertised.length === 0 && isForwarded ? steady : advertised;
  if (direct.length === 0 && members.length > 1) return null;
  return seen.filter((one) => !direct.includes(one)).map(({ endpoint }) => endpoint);
}
