import { expect, test } from 'vitest';
import { AuthStore } from '../../../../kv/admin/auth-store.ts';
import { describeAuthChange } from './record-change.ts';

test.each([
  ['billing/', 'billing0', 'changed the access of the role billing from read-write to read-only', 'billing/'],
  ['a/b/secret', '', 'granted read-only access to the role billing', 'a/b/'],
  ['billing/', '\0', 'granted read-only access to the role billing', undefined],
])(
  'the record of a grant from %j to %j has its type, and a prefix that contains the range',
  (key, rangeEnd, text, prefix) => {
    const auth = new AuthStore();
    auth.roles.set({ name: 'billing', permissions: [{ type: 2, key: 'billing/', rangeEnd: 'billing0' }] });
    const change = describeAuthChange(
      { verb: 'role grant-permission', role: 'billing', permission: { type: 0, key, rangeEnd } },
      auth,
    );
    expect([change.text, change.prefix]).toEqual([text, prefix]);
  },
);
