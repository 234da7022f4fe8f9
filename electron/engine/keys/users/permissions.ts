/** Converts permissions between etcd's form and the contract's, and compares them. */
import { Permission_Type as Type } from '../../../../cluster-node/shared/contract/etcd/auth.ts';
import type { Permission, KeyScope } from '../../../contract/keys/users.ts';
import { keyText } from '../../../contract/basics/key-text.ts';
import { keyAfter, rangeOfPrefix } from '../../hosts/etcd/client.ts';
import { keyTextToBytes } from '../kv/key-forms.ts';

interface Range {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}

const NO_END = Uint8Array.of(0);
export const permissionTypes = { read: Type.READ, write: Type.WRITE, readwrite: Type.READWRITE } as const;

export function keyRangeOf(scope: KeyScope): Range {
  const key = keyTextToBytes(scope.key);
  if (scope.kind === 'prefix') return rangeOfPrefix(key);
  if (scope.kind === 'key') return { key, rangeEnd: new Uint8Array(0) };
  return { key, rangeEnd: scope.end === null ? NO_END : keyTextToBytes(scope.end) };
}

export function permissionOf(type: Type, range: Range): Permission {
  const right = type === Type.READ ? 'read' : type === Type.WRITE ? 'write' : 'readwrite';
  const key = keyText(range.key);
  const hasEnd = !isEqual(range.rangeEnd, NO_END);
  if (range.rangeEnd.length === 0) return { right, scope: { kind: 'key', key } };
  if (!hasEnd && isEqual(range.key, NO_END)) return { right, scope: { kind: 'prefix', key: '' } };
  if (isEqual(range.rangeEnd, rangeOfPrefix(range.key).rangeEnd)) return { right, scope: { kind: 'prefix', key } };
  return { right, scope: { kind: 'range', key, end: hasEnd ? keyText(range.rangeEnd) : null } };
}

export function isSameScope(a: KeyScope, b: KeyScope): boolean {
  const [left, right] = [keyRangeOf(a), keyRangeOf(b)];
  return isEqual(left.key, right.key) && isEqual(left.rangeEnd, right.rangeEnd);
}

/** False for a range that does not end after it begins. */
export function isScopeNonEmpty(scope: KeyScope): boolean {
  return scopesOverlap(scope, scope);
}

export function scopesOverlap(a: KeyScope, b: KeyScope): boolean {
  const beginsBeforeEnd = ({ key }: Range, other: Range) =>
    isEqual(other.rangeEnd, NO_END) ||
    Buffer.compare(key, other.rangeEnd.length === 0 ? keyAfter(other.key) : other.rangeEnd) < 0;
  const [left, right] = [keyRangeOf(a), keyRangeOf(b)];
  return beginsBeforeEnd(left, right) && beginsBeforeEnd(right, left);
}

export function scopeContains(outer: KeyScope, inner: KeyScope): boolean {
  const [wide, narrow] = [keyRangeOf(outer), keyRangeOf(inner)];
  const endOf = ({ key, rangeEnd }: Range) => (rangeEnd.length === 0 ? keyAfter(key) : rangeEnd);
  if (Buffer.compare(wide.key, narrow.key) > 0) return false;
  if (isEqual(wide.rangeEnd, NO_END)) return true;
  return !isEqual(narrow.rangeEnd, NO_END) && Buffer.compare(endOf(narrow), endOf(wide)) <= 0;
}

function isEqual(a: Uint8Array, b: Uint8Array): boolean {
  return Buffer.compare(a, b) === 0;
}
