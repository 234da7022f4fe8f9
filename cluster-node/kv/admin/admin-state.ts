/**
 * The replicated state besides keys and leases, and the checks that depend on it. Permissions of changes are checked
 * here, in the order of the log.
 */
import { CONSOLE_USER } from '../../shared/contract/clients/console-user.ts';
import {
  AFTER_PROMOTION,
  DETACHED_FREEZE,
  type Freeze,
  type FreezeAlarm,
  isStandbyStage,
  parseFreezeAlarm,
} from '../../shared/contract/clients/standby.ts';
import type { Slot } from '../../shared/contract/cluster/ballot.ts';
import { AlarmType } from '../../shared/contract/etcd/rpc.ts';
import type { KvOperation } from '../command.ts';
import { authErrors, type EtcdError, etcdErrors } from '../errors.ts';
import type { LeaseTable } from '../leases.ts';
import { txnHasPut } from '../transaction.ts';
import type { AdminChange, AdminStateData, StandbyChange, StoredAlarm, MemberEndpoint } from './admin-change.ts';
import { AuthStore, type AuthChangeOutcome, ROOT_USER_AND_ROLE } from './auth-store.ts';
import { type PermissionCheck, UserRights } from './rights.ts';
import type { StandbyState } from './standby-state.ts';

const MAX_ALARMS = 256;
const PASS_ALARMS = new Set<KvOperation['kind']>(['admin', 'leaseRenew', 'leaseEnd', 'clock']);

export class AdminState {
  readonly auth = new AuthStore();
  readonly #leases: Pick<LeaseTable, 'get'>;
  /** Each user's permissions, computed on first use after a change. */
  readonly #rights = new Map<string, UserRights>();
  #alarms: StoredAlarm[] = [];
  #places: MemberEndpoint[] = [];
  #isUsed = false;
  #standby: StandbyState | null = null;
  #freeze: Freeze | null = null;
  #promotedAtRevision: number | null = null;

  constructor(leases: Pick<LeaseTable, 'get'>) {
    this.#leases = leases;
  }

  /** True from the first change on. Until then, commands name no user, and snapshots omit this state. */
  get isUsed(): boolean {
    return this.#isUsed;
  }
  /** Alarms that a client has activated. */
  get alarms(): readonly StoredAlarm[] {
    return this.#alarms;
  }
  /** Addresses that clients have given to members. Each change makes a new list. */
  get places(): readonly MemberEndpoint[] {
    return this.#places;
  }

  /** null: the cluster was never a standby. */
  get standby(): StandbyState | null {
    return this.#standby;
  }
  /** The last revision of the source that the promotion included. No snapshot has it, so it is null after one is loaded. */
  get promotedAtRevision(): number | null {
    return this.#promotedAtRevision;
  }
  /** null: no standby has frozen this cluster. */
  get freeze(): Freeze | null {
    return this.#freeze;
  }
  /** A successor has replaced this cluster, and keeps calling it until it is detached. */
  get awaitsSuccessor(): boolean {
    return (
      this.#freeze === 'replaced' &&
      !this.#alarms.some((alarm) => freezeAlarmOf(alarm)?.standby === DETACHED_FREEZE.standby)
    );
  }
  /** The cluster serves no clients, because it is a standby or a standby has frozen it. */
  get isClosed(): boolean {
    return this.#freeze !== null || isStandbyStage(this.#standby?.stage);
  }

  /** null if the state is unused. Later changes do not affect the returned value. */
  content(): AdminStateData | null {
    if (!this.#isUsed) return null;
    const standby = this.#standby && { standby: this.#standby };
    return { auth: this.auth.content(), alarms: this.#alarms, places: this.#places, ...standby };
  }

  /** Only for a machine that has not been used yet. */
  restore(content: AdminStateData | null): void {
    if (content === null) return;
    this.#isUsed = true;
    this.auth.restore(content.auth);
    this.#setAlarms(content.alarms);
    this.#places = content.places;
    this.#standby = content.standby ?? null;
  }

  changeStandby({ set, auth }: StandbyChange, slot: Slot, revision: number): void {
    if (set?.stage === 'promoted') this.#promotedAtRevision = revision;
    const before = this.#standby as StandbyState;
    const openedAt = set?.stage === 'promoted' ? slot : before.openedAt;
    this.#standby = Object.assign({ ...before }, set, { version: before.version + 1, openedAt });
    if (auth === undefined) return;
    this.#rights.clear();
    this.auth.restore({ ...auth, signers: [] });
  }

  change(change: AdminChange): AuthChangeOutcome {
    this.#isUsed = true;
    switch (change.verb) {
      case 'alarm activate':
        return this.#setAlarms([...this.#otherAlarms(change.alarm), change.alarm]);
      case 'alarm disarm':
        return this.#setAlarms(this.#otherAlarms(change.alarm));
      case 'member update':
        this.#places = [...this.#places.filter(({ nodeId }) => nodeId !== change.place.nodeId), change.place];
        return true;
      default:
        this.#rights.clear();
        return this.auth.change(change);
    }
  }

  /** Why this user may not do something; null: the user may. An empty name means that nobody has logged in. */
  denial(name: string, need: PermissionCheck): EtcdError | null {
    if (!this.auth.isEnabled || name === CONSOLE_USER) return null;
    if (name === '') return authErrors.userEmpty;
    const roles = this.auth.users.get(name)?.roles;
    const isPermitted =
      roles !== undefined && (roles.includes(ROOT_USER_AND_ROLE) || need(this.#rightsOf(name, roles)));
    return isPermitted ? null : authErrors.permissionDenied;
  }

  /** The error with which a decided operation is refused; null if it may be executed. */
  refusal(operation: KvOperation, user: string | undefined): EtcdError | null {
    if (!this.#isUsed) return null;
    if (operation.kind === 'follow' || operation.kind === 'standby') return null;
    if (isStandbyStage(this.#standby?.stage) && !isOwnBusiness(operation)) return etcdErrors.standby;
    const isChecked = user !== undefined || !isHousekeeping(operation);
    const denial = isChecked ? this.denial(user ?? '', (rights) => rights.mayExecute(operation)) : null;
    return denial ?? this.#alarmAgainst(operation);
  }

  #rightsOf(name: string, roles: readonly string[]): UserRights {
    const known = this.#rights.get(name);
    if (known !== undefined) return known;
    const permissions = roles.flatMap((role) => this.auth.roles.get(role)?.permissions ?? []);
    const rights = new UserRights(permissions, this.#leases);
    this.#rights.set(name, rights);
    return rights;
  }

  #alarmAgainst({ kind, request }: KvOperation): EtcdError | null {
    if (this.#alarms.length === 0 || PASS_ALARMS.has(kind)) return null;
    if (this.#freeze !== null) return etcdErrors.frozen;
    if (this.#alarms.some(({ type }) => type === AlarmType.CORRUPT)) return etcdErrors.corrupt;
    const grows = kind === 'put' || kind === 'leaseGrant' || (kind === 'txn' && txnHasPut(request));
    return grows ? etcdErrors.noSpace : null;
  }

  #otherAlarms({ memberId, type }: StoredAlarm): StoredAlarm[] {
    return this.#alarms.filter((one) => one.memberId !== memberId || one.type !== type);
  }

  #setAlarms(alarms: StoredAlarm[]): AuthChangeOutcome {
    if (alarms.length > MAX_ALARMS) return etcdErrors.tooManyRequests;
    const hasChanged = alarms.length !== this.#alarms.length;
    this.#alarms = alarms;
    const attempts = alarms.flatMap((alarm) => freezeAlarmOf(alarm)?.attempt ?? []);
    this.#freeze = attempts.length === 0 ? null : attempts.includes(AFTER_PROMOTION) ? 'replaced' : 'frozen';
    return hasChanged;
  }
}

/** null: a client has activated the alarm for another purpose. */
export function freezeAlarmOf({ memberId, type }: StoredAlarm): FreezeAlarm | null {
  return type === AlarmType.CORRUPT ? parseFreezeAlarm(BigInt(memberId)) : null;
}

/** The operations that leave a standby equal to its source. */
function isOwnBusiness({ kind, request }: KvOperation): boolean {
  return kind === 'clock' || (kind === 'admin' && (request.verb === 'signer add' || request.verb === 'member update'));
}

/** Operations that nodes propose on behalf of no user. */
function isHousekeeping({ kind, request }: KvOperation): boolean {
  if (kind === 'admin') return request.verb === 'signer add';
  return kind === 'leaseRenew' || kind === 'leaseEnd' || kind === 'compact' || kind === 'clock';
}
