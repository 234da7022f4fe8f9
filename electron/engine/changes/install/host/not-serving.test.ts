import { expect, it } from 'vitest';
import { EtcdCallError } from '../../../hosts/etcd/call-error.ts';
import { notServingError } from './not-serving.ts';

const member = { clusterId: 'c-00000001', name: 'node-1', address: '10.0.0.1', clientPort: 2379 };
const notSent = (code?: string) => new EtcdCallError('notSent', '', { cause: Object.assign(new Error(), { code }) });

it.for([
  ['no connection', notSent(), 'showLog', true],
  ['an expired certificate', notSent('CERT_HAS_EXPIRED'), 'replaceAuthority', false],
  ['another CA', notSent('UNABLE_TO_VERIFY_LEAF_SIGNATURE'), 'replaceAuthority', false],
  ['a full disk', new EtcdCallError('refused', '', { refusal: 'noSpace' }), 'readRunbook', false],
  ['no leader', new EtcdCallError('unavailable', ''), 'showStatus', false],
] as const)(
  'the error for a node that does not serve after its start gives advice for the cause: %s',
  ([, error, remedy, namesFirewall]) => {
    const { remedies, nextStep } = notServingError(member, error, { kind: 'replaceAuthority' }).failure;
    expect(remedies?.map(({ kind }) => kind)).toEqual([remedy]);
    expect(nextStep.includes('firewall')).toBe(namesFirewall);
  },
);
