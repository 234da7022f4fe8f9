/** Finds duplicates: hosts with the same name, or that are reached in the same way. */
import type { HostAddress } from '../../../contract/model/model.ts';
import { FailureError } from '../../state/failures/failure.ts';
import type { StoredHost } from '../../state/store/records.ts';

export function duplicateHostsOf<H extends HostAddress>(wanted: HostAddress, hosts: readonly H[]): H[] {
  return hosts.filter((host) => host.name === wanted.name || isSamePlace(host, wanted));
}

export function hasSameAddress(one: HostAddress, other: HostAddress): boolean {
  return one.address === other.address && one.port === other.port;
}

export function duplicateHostError(wanted: HostAddress, host: StoredHost): FailureError {
  const isSameLogin = isSamePlace(host, wanted);
  return new FailureError({
    kind: 'duplicateHost',
    message: isSameLogin
      ? `${wanted.user}@${wanted.address} port ${wanted.port} is already in the fleet, as ${host.name}.`
      : `A host named ${wanted.name} is already in the fleet.`,
    host: host.name,
    nextStep: isSameLogin ? `Use ${host.name}.` : 'Choose another name.',
  });
}

/** The same address may refer to two hosts if the jump hosts or the aliases differ. */
function isSamePlace(host: HostAddress, other: HostAddress): boolean {
  const isSameLogin = hasSameAddress(host, other) && host.user === other.user;
  const isSameAlias = host.alias === other.alias || host.alias === null || other.alias === null;
  return isSameLogin && host.via === other.via && isSameAlias;
}
