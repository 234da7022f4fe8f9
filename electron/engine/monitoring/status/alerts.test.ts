import { expect, test } from 'vitest';
import { describeFiringAlert } from '../../../contract/model/alert-view.ts';
import { idleNodeSample } from '../../../../cluster-node/shared/contract/calls/sample-under-test.ts';
import { NOW, observedExample } from './observed-under-test.ts';
import { clusterView } from './views.ts';

test('the status marks a firing alert whose problem it does not see itself', () => {
  const alert = { level: 'warn' as const, sinceUnixMs: 0, isSilenced: false };
  const firing = [
    { ...alert, key: 'noMargin/c-1/warn', title: 'No margin' },
    { ...alert, key: 'alarm/n-1/warn', title: 'Alarm' },
  ];
  const sample = { alerts: { firing, failures: [] }, activeAlarms: [{ kind: 'activated' as const, text: '' }] };
  const observed = observedExample({ voters: 3, change: { 1: { sample } } });
  const duties = { revision: 0, alerts: { receivers: [], silences: [] } };
  const { alerts } = clusterView({ ...observed, cluster: { ...observed.cluster, duties } });
  expect(alerts?.firing?.map(describeFiringAlert)).toEqual([
    expect.stringMatching(/^No margin \(reported earlier/),
    'Alarm',
  ]);
});

test("the status does not offer to replace the cluster's certificates for a client's certificate, which may be from another CA", () => {
  const certificate = {
    name: 'reports',
    address: '10.0.0.9',
    serial: '1',
    expiresAtUnixMs: NOW,
    isOfCa: false,
    isDue: true,
  };
  const serving = { ...idleNodeSample.serving, expiringCertificates: [certificate] };
  const { health } = clusterView(observedExample({ voters: 3, change: { 1: { sample: { serving } } } }));
  expect(health.headline).toContain('needs renewal');
  expect(JSON.stringify(health)).not.toContain('rotateCertificates');
});
