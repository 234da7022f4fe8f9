import { expect, it } from 'vitest';
import { etcdctlStatusCommand } from './client-call.ts';

it('the suggested etcdctl status command is one line, with quoted paths', () => {
  const endpoints = ['10.0.0.1:2379', '10.0.0.2:2379'];
  expect(etcdctlStatusCommand({ endpoints, tls: null })).toBe(
    'ETCDCTL_API=3 etcdctl --endpoints 10.0.0.1:2379,10.0.0.2:2379 endpoint status -w table',
  );
  const tls = { ca: '/srv/ca.pem', cert: '/srv/my clusters/op.pem', key: "/srv/ann's/op.key" };
  expect(etcdctlStatusCommand({ endpoints, tls })).toContain(
    "--cacert /srv/ca.pem --cert '/srv/my clusters/op.pem' --key '/srv/ann'\\''s/op.key' endpoint status",
  );
});
