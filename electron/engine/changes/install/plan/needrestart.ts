/**
 * After a library is upgraded, needrestart restarts the services that use it. Ubuntu lets it do so after unattended
 * upgrades, on all hosts at about the same time and without the maintenance lock. It leaves users' own services alone.
 */
import { needrestartOverrideOf } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { parentOf } from './observed-host.ts';
import type { FileResource } from './resources.ts';

/** needrestart still lists the node's units as outdated. */
export function needrestartOverride(nodeId: string, digest: (text: string) => string): FileResource {
  const path = needrestartOverrideOf(nodeId);
  const content = `# Written by Synod; changes are overwritten.
# Restarting several nodes at once can stop their cluster, so restart them with Synod.
$nrconf{override_rc}{qr(^synod\\w*-${nodeId}\\b)} = 0;
`;
  return {
    phase: 'Configuration',
    kind: 'file',
    path,
    onlyWith: parentOf(path),
    access: { owner: 'root', group: 'root', mode: 0o644 },
    content,
    digest: digest(content),
    secret: false,
    needsNoRestart: true,
  };
}
