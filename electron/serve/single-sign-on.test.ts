import { expect, it, onTestFinished, vi } from 'vitest';
import { freePorts } from '../../test/fixtures/free-ports.ts';
import { SignInProvider, SSO_CLIENT } from '../../test/fixtures/serve/sign-in-provider.ts';
import { SingleSignOn } from './single-sign-on.ts';

it('single sign-on logs a warning if the provider rejects the client secret', async () => {
  const origin = 'https://synod.test';
  const [port = 0] = await freePorts(1);
  const provider = new SignInProvider(port, `${origin}/`);
  await provider.start();
  onTestFinished(() => provider.stop());
  const warn = vi.fn();
  const options = { ...SSO_CLIENT, clientSecret: 'wrong', issuer: new URL(provider.issuer), groupRoles: new Map() };
  const sso = new SingleSignOn({ ...options, warn }, origin, () => 0);
  const { url = '', attempt = '' } = (await sso.start()) ?? {};
  expect(await sso.finish(new URLSearchParams(await provider.visit(url)), attempt)).toBeNull();
  expect(warn.mock.calls).toEqual([[expect.stringContaining('client ID or secret (invalid_client)')]]);
});
