/**
 * Checks client requests that another node forwards. A decided value that no node can decode would crash every node of
 * the cluster when it is applied, and again at each start. So forwarded requests are decoded before they are proposed.
 * A node's own requests need no check, because it has just encoded them; proposals from a leader were checked there.
 */
import { MOST_REQUEST_BYTES } from '../../shared/contract/cluster/cluster-settings.ts';
import type { Forward } from '../../shared/contract/cluster/peer.ts';
import { decodeCommand } from '../../kv/command.ts';

/** Largest value in the peer protocol, whatever this node's own clients may send. */
export const MAX_VALUE_BYTES = MOST_REQUEST_BYTES + 512 * 1024;

/** Why a forwarded request must not be proposed; null when it may be. */
export function flawOf({ request, value }: Forward): string | null {
  if (value.length > MAX_VALUE_BYTES)
    return `its value has ${value.length} bytes; at most ${MAX_VALUE_BYTES} are allowed`;
  try {
    const { request: inside, acknowledgedBelow } = decodeCommand(value);
    if (acknowledgedBelow > inside.sequence) return 'it marks later requests as finished';
    const isSame =
      inside.origin === request.origin && inside.boot === request.boot && inside.sequence === request.sequence;
    return isSame ? null : 'the request that it names is not the one in its value';
  } catch (error) {
    return (error as Error).message;
  }
}
