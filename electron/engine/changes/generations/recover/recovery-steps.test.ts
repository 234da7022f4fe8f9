import { expect, it } from 'vitest';
import { NOW } from '../../../monitoring/status/observed-under-test.ts';
import {
  createCertificateAuthority,
  issueCertificate,
  type KeyPair,
  operatorLeafRequest,
} from '../../../state/certificates/certificates.ts';
import { describeAccessAfterRecovery } from './recovery-steps.ts';

it('the result of a disaster recovery names the nodes that clients cannot verify with their old CA file', async () => {
  const [old, next] = [
    await createCertificateAuthority('c-00000001', NOW),
    await createCertificateAuthority('c-00000001', NOW),
  ];
  const node = async (name: string, signer: KeyPair) => ({
    member: { name },
    keys: {
      authority: old.certificate + next.certificate,
      client: await issueCertificate(signer, operatorLeafRequest(), NOW),
    },
  });
  const kept = await node('node-1', old);
  expect(describeAccessAfterRecovery([kept])).toBe('with the same endpoints and certificates.');
  expect(describeAccessAfterRecovery([kept, await node('node-2', next)])).toContain('of node-2 are from the new CA');
});
