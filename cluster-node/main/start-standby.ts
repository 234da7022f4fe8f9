/** Connects a standby's work to a running node. */
import { hash } from 'node:crypto';
import { join } from 'node:path';
import { waitUntilApplied } from '../server/api/services/basics/wait-until-applied.ts';
import type { NodeClientApiBackend } from '../server/clients/client-port.ts';
import type { CoreLoop } from '../server/loop/core-loop.ts';
import type { CertificateRevocations } from '../server/members/revocations.ts';
import { NodeStandby } from '../services/standby/node-standby.ts';
import type { StandbyNodeAccess } from '../services/standby/source.ts';
import { encodeAuthor } from '../shared/contract/clients/stamp.ts';
import type { NodeComponents } from './node-parts.ts';

const PROPOSAL_MS = 7000;

interface Running {
  readonly port: NodeClientApiBackend;
  readonly loop: Pick<CoreLoop, 'status'>;
  readonly revocations: Pick<CertificateRevocations, 'add'>;
}

export function startStandby({ loaded, duties, logger }: NodeComponents, { port, loop, revocations }: Running) {
  const nodeFor = (source: string): StandbyNodeAccess => {
    const by = { author: encodeAuthor({ address: source, certificate: 'source', user: null }), isPatient: false };
    return {
      get machine() {
        return port.machine;
      },
      freezeId: hash('sha256', loaded.config.clusterId, 'buffer').readUIntBE(0, 3),
      async propose(operation) {
        const result = await port.propose(operation, PROPOSAL_MS, by);
        if (result.kind !== 'standby') throw new Error(`the log has answered with the result of a ${result.kind}`);
        return result.response.outcome;
      },
      async catchUp() {
        await port.readBarrier(PROPOSAL_MS);
        await waitUntilApplied(port, PROPOSAL_MS);
      },
      revoke: (certificates) => void revocations.add(certificates),
    };
  };
  const standby = new NodeStandby({
    nodeFor,
    machine: () => port.machine,
    leads: () => loop.status().role === 'leader',
    scratchPath: join(loaded.dataDir, 'source-snapshot.part'),
    logger,
  });
  duties.follow((file) => standby.onDuties(file));
  return standby;
}
