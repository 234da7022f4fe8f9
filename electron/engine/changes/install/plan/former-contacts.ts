/**
 * A node's configuration file may name the address of a member that has been removed since. That does no harm, and
 * rewriting the file would restart the node. So the entry stays until the file changes for another reason.
 */
import {
  type MemberAddress,
  type NodeConfig,
  nodeConfigSchema,
} from '../../../../../cluster-node/shared/contract/cluster/node-config.ts';

/** The contacts in the file `text`, if they differ from the wanted ones only in former members. Otherwise null. */
export function equivalentContacts(
  text: string,
  { wanted, nodeIds }: { wanted: NodeConfig['contacts']; nodeIds: readonly string[] },
): NodeConfig['contacts'] | null {
  const found = contactsIn(text);
  const ofMembers = (contacts: readonly MemberAddress[]) =>
    JSON.stringify(contacts.filter(({ nodeId }) => nodeIds.includes(nodeId)));
  return found !== null && ofMembers(found) === ofMembers(wanted) ? found : null;
}

function contactsIn(text: string): NodeConfig['contacts'] | null {
  try {
    return nodeConfigSchema.parse(JSON.parse(text)).contacts;
  } catch {
    // The file is damaged, so it is rewritten anyway.
    return null;
  }
}
