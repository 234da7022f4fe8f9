/** How engine, command line and console describe permissions and certificates. */
import type { AffectedCaller, ListedCertificate, Permission, KeyScope } from './users.ts';

export const accessRightLabels: Record<Permission['right'], string> = {
  read: 'read',
  write: 'write',
  readwrite: 'read and write',
};

/** "keys that start with app/" */
export function describeKeyScope(scope: KeyScope): string {
  if (scope.kind === 'key') return `the key ${scope.key}`;
  if (scope.kind === 'prefix') return scope.key === '' ? 'all keys' : `keys that start with ${scope.key}`;
  return scope.end === null
    ? `keys from ${scope.key} onwards`
    : `keys from ${scope.key} up to but not including ${scope.end}`;
}

export function describePermission({ right, scope }: Permission): string {
  return `${accessRightLabels[right]} ${describeKeyScope(scope)}`;
}

export function loginMethodLabel(hasPassword: boolean): string {
  return hasPassword ? 'password or certificate' : 'certificate only';
}

export const callerVerdictLabels: Record<AffectedCaller['verdict'], string> = {
  refused: 'refused',
  partlyRefused: 'partly refused',
  limited: 'limited',
  admitted: 'admitted',
};

export function certificateLabel({ kind, name }: ListedCertificate): string {
  const names = {
    authority: `CA ${name}`,
    peer: `${name}, for nodes`,
    server: `${name}, for clients`,
    operator: 'clients without a user',
    user: `user ${name}`,
  };
  return names[kind];
}

export const certificateStateLabels: Record<ListedCertificate['state'], string> = {
  valid: 'valid',
  endsSoon: 'expires soon',
  expired: 'expired',
  notYetValid: 'not valid yet',
  untrusted: 'from a former CA',
  damaged: 'damaged',
};
