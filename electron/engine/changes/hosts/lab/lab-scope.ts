/** The addresses and ports of a lab. Read before its removal, to check afterwards that they are free. */
import { labStatus } from '../../../hosts/lab/lab.ts';
import type { LabResidueScope } from '../../../hosts/lab/residue.ts';
import { portsOf } from '../../../state/store/records.ts';
import type { FleetStore } from '../../../state/store/store.ts';

/** The lab's SSH servers, and the nodes on its hosts. Throws FailureError if the lab cannot be read. */
export async function labResidueScope(root: string, store: FleetStore): Promise<LabResidueScope> {
  const { state } = await labStatus(root);
  return { hosts: state?.hosts ?? [], ports: labPortsOf(store) };
}

/** The lab's hosts in the fleet, and the ports of their nodes. */
export function labPortsOf(store: FleetStore): LabResidueScope['ports'] {
  const labHosts = store.listHosts().filter((host) => host.origin === 'lab');
  const members = labHosts.flatMap((host) => store.listMembersOnHost(host.hostId));
  return [
    ...labHosts.map(({ address, port }) => ({ address, port })),
    ...members.flatMap((member) =>
      portsOf(member, store.cluster(member.clusterId)).map((port) => ({ address: member.address, port })),
    ),
  ];
}
