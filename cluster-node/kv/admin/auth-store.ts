/** Users and roles, changed by the log alone. Errors and their order are etcd's (server/auth/store.go). */
import { CONSOLE_USER } from '../../shared/contract/clients/console-user.ts';
import { authErrors, type EtcdError } from '../errors.ts';
import type { AuthChange, AuthStateData, StoredPermission, AuthRole, AuthUser } from './admin-change.ts';
import { compareRangeStarts, textRangeEnd } from './key-set.ts';
import { parseSigner } from './signers.ts';

/** The name of both the root user and the root role. The root role works without being created. */
export const ROOT_USER_AND_ROLE = 'root';

/** A node adds a token signer at the first login after each start. When a signer is dropped, its tokens become invalid. */
const MAX_SIGNERS = 256;
/** Limited because every log entry that a user writes contains the user's name. */
const MAX_NAME_BYTES = 1024;
/** Limited because all users and roles are written to a snapshot in one step. */
const MAX_BYTES = 8 * 1024 * 1024;
const growing = new Set<AuthChange['verb']>(['user add', 'user grant-role', 'role add', 'role grant-permission']);

/** True: the state has changed. False: nothing had to change. */
export type AuthChangeOutcome = EtcdError | boolean;

export class AuthStore {
  readonly users = new NamedTable<AuthUser>();
  readonly roles = new NamedTable<AuthRole>();
  #isEnabled = false;
  #revision = 1;
  #signers: string[] = [];

  get isEnabled(): boolean {
    return this.#isEnabled;
  }
  /** Counts the changes, as etcd does. */
  get revision(): number {
    return this.#revision;
  }

  /** The newest first. */
  get signers(): readonly string[] {
    return this.#signers;
  }

  hasSigner(signer: string): boolean {
    return this.#signers.includes(signer);
  }

  /** The signer that has this public key. */
  signerWith(key: string): string | undefined {
    return this.#signers.find((signer) => parseSigner(signer).key === key);
  }

  content(): AuthStateData {
    const { isEnabled, revision } = this;
    return { isEnabled, revision, users: this.users.all(), roles: this.roles.all(), signers: this.#signers };
  }

  /** Replaces all users and roles. */
  restore({ isEnabled, revision, users, roles, signers }: AuthStateData): void {
    this.#isEnabled = isEnabled;
    this.#revision = revision;
    this.#signers = signers;
    this.users.replace(users);
    this.roles.replace(roles);
  }

  change(change: AuthChange): AuthChangeOutcome {
    if (growing.has(change.verb) && this.users.bytes + this.roles.bytes > MAX_BYTES) return authErrors.full;
    switch (change.verb) {
      case 'auth enable':
        return this.#enable();
      case 'auth disable':
        return this.#disable();
      case 'signer add':
        this.#signers = [change.signer, ...this.#signers].slice(0, MAX_SIGNERS);
        return true;
      case 'user add':
        return this.#addUser(change.user, change.passwordHash);
      case 'user delete':
        return this.#deleteUser(change.user);
      case 'user passwd':
        return this.#changePassword(change.user, change.passwordHash);
      case 'user grant-role':
        return this.#grantRole(change.user, change.role);
      case 'user revoke-role':
        return this.#revokeRole(change.user, change.role);
      case 'role add':
        return this.#addRole(change.role);
      case 'role delete':
        return this.#deleteRole(change.role);
      case 'role grant-permission':
        return this.#grantPermission(change.role, change.permission);
      case 'role revoke-permission':
        return this.#revokePermission(change.role, change);
    }
  }

  #enable(): AuthChangeOutcome {
    if (this.#isEnabled) return false;
    const root = this.users.get(ROOT_USER_AND_ROLE);
    if (root === undefined) return authErrors.noRootUser;
    if (!root.roles.includes(ROOT_USER_AND_ROLE)) return authErrors.noRootRole;
    this.#isEnabled = true;
    return true;
  }

  #disable(): AuthChangeOutcome {
    if (!this.#isEnabled) return false;
    this.#isEnabled = false;
    this.#signers = [];
    return this.#commit();
  }

  #addUser(name: string, passwordHash: string | null): AuthChangeOutcome {
    if (name === '') return authErrors.userEmpty;
    if (Buffer.byteLength(name) > MAX_NAME_BYTES) return authErrors.nameTooLong;
    if (name === CONSOLE_USER || this.users.get(name)) return authErrors.userExists;
    this.users.set({ name, passwordHash, roles: [] });
    return this.#commit();
  }

  #deleteUser(name: string): AuthChangeOutcome {
    if (this.#isEnabled && name === ROOT_USER_AND_ROLE) return authErrors.invalidManagement;
    if (!this.users.get(name)) return authErrors.userNotFound;
    this.users.delete(name);
    return this.#commit();
  }

  #changePassword(name: string, passwordHash: string): AuthChangeOutcome {
    const user = this.users.get(name);
    if (user === undefined) return authErrors.userNotFound;
    if (user.passwordHash !== null) this.users.set({ ...user, passwordHash });
    return this.#commit();
  }

  #grantRole(name: string, role: string): AuthChangeOutcome {
    const user = this.users.get(name);
    if (user === undefined) return authErrors.userNotFound;
    if (role !== ROOT_USER_AND_ROLE && !this.roles.get(role)) return authErrors.roleNotFound;
    if (user.roles.includes(role)) return false;
    this.users.set({ ...user, roles: [...user.roles, role].sort(compareByBytes) });
    return this.#commit();
  }

  #revokeRole(name: string, role: string): AuthChangeOutcome {
    if (this.#isEnabled && name === ROOT_USER_AND_ROLE && role === ROOT_USER_AND_ROLE)
      return authErrors.invalidManagement;
    const user = this.users.get(name);
    if (user === undefined) return authErrors.userNotFound;
    if (!user.roles.includes(role)) return authErrors.roleNotGranted;
    this.users.set(withoutRole(user, role));
    return this.#commit();
  }

  #addRole(name: string): AuthChangeOutcome {
    if (name === '') return authErrors.roleEmpty;
    if (this.roles.get(name)) return authErrors.roleExists;
    this.roles.set({ name, permissions: [] });
    return this.#commit();
  }

  #deleteRole(name: string): AuthChangeOutcome {
    if (this.#isEnabled && name === ROOT_USER_AND_ROLE) return authErrors.invalidManagement;
    if (!this.roles.get(name)) return authErrors.roleNotFound;
    this.roles.delete(name);
    for (const user of this.users.all()) if (user.roles.includes(name)) this.users.set(withoutRole(user, name));
    return this.#commit();
  }

  #grantPermission(name: string, permission: StoredPermission): AuthChangeOutcome {
    if (permission.key === '' || textRangeEnd(permission) <= permission.key) return authErrors.invalidManagement;
    const role = this.roles.get(name);
    if (role === undefined) return authErrors.roleNotFound;
    this.roles.set({ name, permissions: [...otherPermissions(role, permission), permission].sort(compareRangeStarts) });
    return this.#commit();
  }

  #revokePermission(name: string, range: Omit<StoredPermission, 'type'>): AuthChangeOutcome {
    const role = this.roles.get(name);
    if (role === undefined) return authErrors.roleNotFound;
    const permissions = otherPermissions(role, range);
    if (permissions.length === role.permissions.length) return authErrors.permissionNotGranted;
    this.roles.set({ name, permissions });
    return this.#commit();
  }

  #commit(): true {
    this.#revision += 1;
    return true;
  }
}

function withoutRole(user: AuthUser, role: string): AuthUser {
  return { ...user, roles: user.roles.filter((one) => one !== role) };
}

function otherPermissions(
  { permissions }: AuthRole,
  { key, rangeEnd }: Omit<StoredPermission, 'type'>,
): StoredPermission[] {
  return permissions.filter((one) => one.key !== key || one.rangeEnd !== rangeEnd);
}

/** Users or roles by name, with the space that they take in a snapshot. Entries are replaced, never changed. */
class NamedTable<Entry extends { readonly name: string }> {
  readonly #entries = new Map<string, Entry>();
  #bytes = 0;

  get bytes(): number {
    return this.#bytes;
  }

  get(name: string): Entry | undefined {
    return this.#entries.get(name);
  }

  /** In the order in which they were added. */
  all(): Entry[] {
    return [...this.#entries.values()];
  }

  sortedNames(): string[] {
    return [...this.#entries.keys()].sort(compareByBytes);
  }

  set(entry: Entry): void {
    this.#bytes += bytesOf(entry) - bytesOf(this.get(entry.name));
    this.#entries.set(entry.name, entry);
  }

  replace(entries: readonly Entry[]): void {
    this.#entries.clear();
    this.#bytes = 0;
    for (const entry of entries) this.set(entry);
  }

  delete(name: string): void {
    this.#bytes -= bytesOf(this.get(name));
    this.#entries.delete(name);
  }
}

function bytesOf(entry: object | undefined): number {
  return entry === undefined ? 0 : Buffer.byteLength(JSON.stringify(entry));
}

/** etcd's order of names. */
function compareByBytes(left: string, right: string): number {
  return Buffer.compare(Buffer.from(left), Buffer.from(right));
}
