/** Broken rules of a standby, each with the check that must catch it. */
import type { KvOperation } from '../../../cluster-node/kv/command.ts';
import type { SourceAccess } from '../../../cluster-node/services/standby/source.ts';
import { AFTER_PROMOTION, parseFreezeAlarm } from '../../../cluster-node/shared/contract/clients/standby.ts';
import type { StandbyInvariant } from './checker.ts';
import type { StandbyWorld } from './world.ts';

export interface StandbyControl {
  readonly invariant?: StandbyInvariant;
  /** Replaces calls to the source. */
  readonly source?: (source: SourceAccess, world: StandbyWorld) => Partial<SourceAccess>;
  /** What the log executes in place of an operation. */
  readonly decides?: (operation: KvOperation, world: StandbyWorld) => KvOperation;
  readonly ignoresGuard?: true;
}

type Change = Extract<KvOperation, { kind: 'standby' }>['request'];

const editing =
  (edit: (change: Change, world: StandbyWorld) => Partial<Change>): NonNullable<StandbyControl['decides']> =>
  (operation, world) =>
    operation.kind === 'standby'
      ? { kind: 'standby', request: { ...operation.request, ...edit(operation.request, world) } }
      : operation;

const omittingAlarms =
  (isOmitted: (id: bigint, isActive: boolean) => boolean): NonNullable<StandbyControl['source']> =>
  (source) => ({
    setCorruptAlarm: async (id, isActive) =>
      isOmitted(id, isActive) ? undefined : source.setCorruptAlarm(id, isActive),
  });

export const STANDBY_CONTROLS: Record<string, StandbyControl> = {
  'applies only a part of a transaction': {
    invariant: 'same contents',
    decides: (operation) => {
      if (operation.kind !== 'follow') return operation;
      const { txn } = operation.request;
      return { kind: 'follow', request: { ...operation.request, txn: { ...txn, success: txn.success.slice(0, 1) } } };
    },
  },
  'takes its own revision for that of the source': {
    invariant: 'true lag',
    source: (source, { machine }) => ({
      revision: async () => (machine.admin.isClosed ? machine.revision : source.revision()),
    }),
  },
  'compares with the wrong keys': {
    invariant: 'stops for a reason',
    source: (source) => ({ range: async (request) => (request.countOnly ? source.range(request) : []) }),
  },
  'does not copy users after the freeze': {
    invariant: 'nothing lost',
    source: (source) => ({
      changedUsers: async (known, how) => (how.isThorough ? source.changedUsers(known, how) : null),
    }),
  },
  'does not copy the times of leases': { invariant: 'nothing lost', decides: editing(() => ({ leases: [] })) },
  "applies a former leader's late change": {
    invariant: 'one side writes',
    decides: editing(({ set, after }, { machine }) => ({
      after: set?.stage === 'promoted' ? (machine.admin.standby?.version ?? 0) : after,
    })),
  },
  'ends a lease that the source still renews': { invariant: 'one holder', ignoresGuard: true },
  'reuses revisions after a loss': {
    invariant: 'revisions go on',
    decides: editing(() => ({ revisionBump: undefined })),
  },
  'never thaws the source': { invariant: 'settles', source: omittingAlarms((_, isActive) => !isActive) },
  'believes the list of alarms': { invariant: 'settles', source: () => ({ acceptsChanges: async () => false }) },
  "does not read its former source's revision": {
    invariant: 'lacked writes are counted',
    source: (source, { machine }) => ({
      revision: async () => machine.admin.promotedAtRevision ?? source.revision(),
    }),
  },
  'does not freeze a source that returns': {
    invariant: 'settles',
    source: omittingAlarms((id) => parseFreezeAlarm(id)?.attempt === AFTER_PROMOTION),
  },
};
