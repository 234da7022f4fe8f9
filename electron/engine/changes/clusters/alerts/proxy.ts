/** Sets the proxy in a cluster's duties. Pure. */
import {
  PROXY_SECRET_NAME,
  type ProxySettings,
} from '../../../../../cluster-node/shared/contract/services/outbound.ts';
import type { NewProxy } from '../../../../contract/basics/proxy.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import type { WantedDuties } from '../../install/cluster/duties.ts';

export function proxySettingsOf({ url, user, except }: NewProxy): ProxySettings {
  return { url: new URL(url).origin, ...(user !== undefined && { user }), except };
}

/** Returns the stored password only if both the proxy's URL and the user are unchanged. */
export function storedProxyPassword(
  { duties, secrets }: WantedDuties,
  { url, user }: ProxySettings,
): string | undefined {
  return duties.proxy?.url === url && duties.proxy.user === user ? secrets[PROXY_SECRET_NAME] : undefined;
}

/** `given` null: no proxy. Throws FailureError `badInput`. */
export function withProxy(present: WantedDuties, given: NewProxy | null): WantedDuties {
  const { proxy: _proxy, ...duties } = present.duties;
  const { [PROXY_SECRET_NAME]: _password, ...secrets } = present.secrets;
  if (given === null) return { duties, secrets };
  const proxy = proxySettingsOf(given);
  if (proxy.user === undefined) return { duties: { ...duties, proxy }, secrets };
  const password = given.password ?? storedProxyPassword(present, proxy);
  if (password !== undefined)
    return { duties: { ...duties, proxy }, secrets: { ...secrets, [PROXY_SECRET_NAME]: password } };
  throw new FailureError({
    kind: 'badInput',
    message: `The cluster does not have the password of ${proxy.user} at ${proxy.url}.`,
    nextStep: 'Specify the password as well.',
  });
}
