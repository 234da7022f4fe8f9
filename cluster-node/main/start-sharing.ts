/** Connects fair sharing between clients to the peers and the disk of a running node. */
import { dirname, join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { readFileOrEmpty } from '../monitoring/metrics/read-proc.ts';
import type { FairSharing } from '../server/api/limits/fair-sharing.ts';
import { FairSharingExchange } from '../server/clients/sharing-exchange.ts';
import type { CoreLoop } from '../server/loop/core-loop.ts';
import type { PeerLinks } from '../server/loop/peer-links.ts';
import { nodeLayout } from '../shared/contract/host/host-layout.ts';
import { writeFileDurably } from '../storage/files.ts';
import type { NodeComponents } from './node-parts.ts';

interface Running {
  readonly sharing: FairSharing;
  readonly loop: Pick<CoreLoop, 'status'>;
  readonly links: Pick<PeerLinks, 'isConnected' | 'sendCall'>;
}

export function startFairSharing({ loaded, logger, diskEvents }: NodeComponents, { sharing, loop, links }: Running) {
  const path = join(dirname(loaded.firstStartPath), nodeLayout.clientLimits);
  let usage = performance.eventLoopUtilization();
  const exchange = new FairSharingExchange({
    sharing,
    peers: () => loop.status().peers.filter(({ member }) => links.isConnected(member)),
    send: (member, report) => links.sendCall(member, { sharing: report }),
    stored: readFileOrEmpty(path),
    write: (text) => {
      logger.info({ count: sharing.limits.active().length }, 'the limits on clients have changed');
      return writeFileDurably(path, Buffer.from(text)).catch((err: unknown) => {
        logger.warn({ err }, 'cannot store the limits on clients');
        throw err;
      });
    },
    unixMs: Date.now,
    takeBusyRatio: () => {
      const before = usage;
      usage = performance.eventLoopUtilization();
      return performance.eventLoopUtilization(usage, before).utilization;
    },
  });
  diskEvents.on('durable', (_, tookMs) => exchange.onSync(tookMs));
  return exchange;
}
