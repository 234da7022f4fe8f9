import { expect, it } from 'vitest';
import { NOW } from '../../monitoring/status/observed-under-test.ts';
import { createAuthority, issue, type KeyPair, operatorLeaf } from '../../state/certificates/certificates.ts';
import { sayKeptAccess } from './recovery-steps.ts';

it('names the nodes that clients cannot verify with their old files', async () => {
  const [old, next] = [await createAuthority('c-00000001', NOW), await createAuthority('c-00000001', NOW)];
  const node = async (name: string, signer: KeyPair) => ({
    member: { name },
    keys: { authority: old.certificate + next.certificate, client: await issue(signer, operatorLeaf(), NOW) },
  });
  const kept = await node('node-1', old);
  expect(sayKeptAccess([kept])).toBe('with the same endpoints and certificates.');
  expect(sayKeptAccess([kept, await node('node-2', next)])).toContain('of node-2 are from the new CA');
});
