/** Connects a standby's work to a running node. */
import { hash } from 'node:crypto';
import { dirname, join } from 'node:path';
import type * as z from 'zod';
import { waitUntilApplied } from '../server/api/services/basics/wait-until-applied.ts';
import type { NodeClientApiBackend } from '../server/clients/client-port.ts';
import type { FairSharingExchange } from '../server/clients/sharing-exchange.ts';
import type { CoreLoop } from '../server/loop/core-loop.ts';
import type { PeerLinks } from '../server/loop/peer-links.ts';
import type { CertificateRevocations } from '../server/members/revocations.ts';
import { type DefinitionParts, nodeDefinitionOf } from '../services/backups/node-definition.ts';
import { storedClientArrivalSchema } from '../services/standby/client-arrival.ts';
import { NodeStandby } from '../services/standby/node-standby.ts';
import { freezeIdOf, freezeNoteSchema, SelfFreeze, takeReplacement } from '../services/standby/self-freeze.ts';
import { serviceFindingsSchema } from '../services/standby/service-monitor.ts';
import type { StandbyNodeAccess } from '../services/standby/source.ts';
import type { MemberCall } from '../shared/contract/calls/member-call.ts';
import { formerSourceNoteSchema } from '../shared/contract/clients/former-source.ts';
import type { ServiceSummary } from '../shared/contract/clients/service-summary.ts';
import { encodeAuthor } from '../shared/contract/clients/stamp.ts';
import { clientAddressOf } from '../shared/contract/cluster/node-addresses.ts';
import { nodeLayout } from '../shared/contract/host/host-layout.ts';
import { servicePartsOf } from '../shared/contract/services/service.ts';
import { CLIENT_ARRIVAL_FILE, FORMER_SOURCE_FILE, SOURCE_SERVICE_FILE } from '../storage/notes.ts';
import { jsonCodec, StateFile } from '../storage/state-file.ts';
import type { NodeComponents } from './node-parts.ts';

const PROPOSAL_MS = 7000;

interface StandbyParts extends DefinitionParts, Pick<NodeComponents, 'logger'> {
  readonly loaded: DefinitionParts['loaded'] & { readonly dataDir: string };
  readonly membership: Pick<NodeComponents['membership'], 'members' | 'slots'>;
  readonly duties: Pick<NodeComponents['duties'], 'areUnknown' | 'file' | 'revision' | 'follow'>;
}

/** Opens a file in the node's data folder. */
export type OpenNote = <Note>(name: string, schema: z.ZodType<Note>) => Pick<StateFile<Note>, 'readSync' | 'write'>;

interface Running {
  readonly port: NodeClientApiBackend;
  readonly loop: Pick<CoreLoop, 'status'>;
  readonly links: Pick<PeerLinks, 'sendCall'>;
  readonly revocations: Pick<CertificateRevocations, 'add'>;
  readonly limit: FairSharingExchange['merge'];
}

/** null: the node cannot read its duties. */
export function serviceSummaryOf(parts: StandbyParts): ServiceSummary | null {
  const { loaded, duties } = parts;
  if (duties.areUnknown) return null;
  const {
    settings: { tlsSans = [], ...settings },
    ...definition
  } = nodeDefinitionOf(parts);
  const texts = servicePartsOf({ ...definition, settings, duties: duties.file?.duties }, duties.file?.secrets ?? {});
  return {
    clusterId: loaded.config.clusterId,
    dutiesRevision: duties.revision,
    digests: Object.fromEntries(Object.entries(texts).map(([part, text]) => [part, hash('sha256', text)])),
    tlsSans,
    endpoints: definition.endpoints ?? [],
  };
}

async function catchUp(port: NodeClientApiBackend): Promise<void> {
  await port.readBarrier(PROPOSAL_MS);
  await waitUntilApplied(port, PROPOSAL_MS);
}

export function startSelfFreeze({ loaded, logger }: NodeComponents, port: () => NodeClientApiBackend): SelfFreeze {
  const noteAt = (name: string) =>
    new StateFile(join(dirname(loaded.firstStartPath), name), jsonCodec(freezeNoteSchema), logger);
  const notes = { given: noteAt(nodeLayout.replacement), pending: noteAt(nodeLayout.pendingFreeze) };
  const startUnixMs = Date.now();
  return new SelfFreeze(takeReplacement(notes, startUnixMs), {
    async lastWriteBeforeStart() {
      await catchUp(port());
      const { machine } = port();
      const found = machine.revisionAt(startUnixMs);
      return found.kind === 'known' ? (machine.stamps.of(found.revision)?.atUnixMs ?? null) : null;
    },
    onSettled: () => void notes.pending.write(null),
    admin: () => port().machine.admin,
    propose: (operation, user) => port().propose(operation, PROPOSAL_MS, { user, isPatient: true }),
  });
}

export function startStandby(
  parts: StandbyParts,
  { port, loop, links, revocations, limit }: Running,
  openNote: OpenNote = (name, schema) =>
    new StateFile(join(parts.loaded.dataDir, name), jsonCodec(schema), parts.logger),
) {
  const { loaded, duties, membership, logger } = parts;
  const nodeFor = (source: string): StandbyNodeAccess => {
    const by = { author: encodeAuthor({ address: source, certificate: 'source', user: null }), isPatient: false };
    return {
      get machine() {
        return port.machine;
      },
      freezeId: freezeIdOf(loaded.config.clusterId),
      async propose(operation, stamp) {
        const result = await port.propose(operation, PROPOSAL_MS, { ...by, ...stamp });
        if (result.kind !== 'standby') throw new Error(`the log has answered with the result of a ${result.kind}`);
        return result.response.outcome;
      },
      catchUp: () => catchUp(port),
      async addSigner(signer) {
        await port.propose({ kind: 'admin', request: { verb: 'signer add', signer } }, PROPOSAL_MS);
      },
      revoke: (certificates) => void revocations.add(certificates),
      limit,
    };
  };
  const tellPeers = (call: MemberCall) => {
    for (const to of membership.slots) if (to !== loaded.self.memberSlot) links.sendCall(to, call);
  };
  const standby = new NodeStandby({
    nodeFor,
    machine: () => port.machine,
    leads: () => loop.status().role === 'leader',
    scratchPath: join(loaded.dataDir, 'source-snapshot.part'),
    service: {
      own: () => serviceSummaryOf(parts),
      ownName: { cluster: loaded.config.clusterName, nodeId: loaded.self.nodeId },
      ownAddress: clientAddressOf(loaded.self),
      file: openNote(SOURCE_SERVICE_FILE, serviceFindingsSchema),
    },
    noteFile: openNote(FORMER_SOURCE_FILE, formerSourceNoteSchema),
    tellPeers: (formerSource) => tellPeers({ formerSource }),
    arrival: {
      usedMsAgo: () => port.meter.needs.usedMsAgo(port.meter.nowMs()),
      file: openNote(CLIENT_ARRIVAL_FILE, storedClientArrivalSchema),
      tellPeers: (clientArrival) => tellPeers({ clientArrival }),
    },
    logger,
  });
  duties.follow((file) => standby.onDuties(file));
  return standby;
}
