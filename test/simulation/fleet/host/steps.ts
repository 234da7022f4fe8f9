/** The steps of a host's plan on a simulated host, as `step-script.ts` does them. */
import { BACKUP_FOLDER } from '../../../../cluster-node/shared/contract/services/backups.ts';
import { OLD_GENERATION_PREFIX, unitWantsLinkOf } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import { FORMER_SUPERBLOCK_FILE } from '../../../../cluster-node/shared/contract/cluster/salvage.ts';
import type { HostStepsInput } from '../../../../electron/engine/changes/install/host/step-script.ts';
import { SYSTEM_USER_COMMENT } from '../../../../electron/engine/changes/install/host/system-user.ts';
import type { HostStep } from '../../../../electron/engine/changes/install/plan/host-plan.ts';
import type { FileOwnerAndMode } from '../../../../electron/engine/changes/install/plan/resources.ts';
import { nameOf } from './files.ts';
import { checkFence, inTheWay, type ScriptRun } from './script-run.ts';

export async function doSteps(run: ScriptRun, { steps, fence, onlyWith }: HostStepsInput): Promise<void> {
  checkFence(run.files, fence);
  if (onlyWith !== undefined && run.files.read(onlyWith) === undefined) throw inTheWay(`${onlyWith} is missing`);
  for (const step of steps) {
    await doStep(run, step);
    await run.report();
  }
}

async function doStep(run: ScriptRun, { resource, to = '' }: HostStep): Promise<unknown> {
  const { host, files, user } = run;
  const path = 'path' in resource ? resource.path : '';
  const type = files.entry(path)?.type;
  const owned = ({ owner, group, mode }: FileOwnerAndMode) => ({ owner: owner ?? user, group: group ?? user, mode });
  switch (resource.kind) {
    case 'user':
      return host.users.has(resource.name) || host.users.set(resource.name, SYSTEM_USER_COMMENT);
    case 'noUser':
      return host.users.delete(resource.name);
    case 'folder':
      if (type === 'link') throw inTheWay(`${path} is a symbolic link, not a directory`);
      return files.makeFolder(path, owned(resource.access));
    case 'file':
      if (type !== undefined && type !== 'file') throw inTheWay(`${path} is not a plain file`);
      return files.write(path, resource.content ?? '', owned(resource.access));
    case 'link':
      if (type !== undefined && type !== 'link') throw inTheWay(`${path} is not a link`);
      return files.link(path, resource.to, { owner: user, group: user });
    case 'noFile':
    case 'noLinger':
      if (type === 'folder') throw inTheWay(`${path} is a directory`);
      return files.remove(path);
    case 'noTree':
      if (type === 'link') throw inTheWay(`${path} is a link`);
      return files.remove(path);
    case 'noEmptyFolder':
      return files.removeEmpty(path);
    case 'socket':
    case 'timer':
      return host.activeTimers.add(resource.name);
    case 'noSocket':
    case 'noTimer':
      return host.activeTimers.delete(resource.name);
    case 'noService':
      if (files.exists(resource.unit.path)) files.remove(unitWantsLinkOf(resource.unit));
      return run.stopNode(resource.nodeId);
    case 'setAside':
      await run.stopNode(nameOf(resource.node.configDir));
      return setAside(run, path, to);
    case 'linger':
    case 'cron':
    case 'shipped':
    case 'service':
      throw new TypeError(`a simulated host has no step for ${resource.kind}`);
  }
}

/** These stay in the data folder through all generations. */
export function outlastsGenerations(name: string): boolean {
  return ['recorder', BACKUP_FOLDER, 'lost+found'].includes(name) || name.startsWith(OLD_GENERATION_PREFIX);
}

async function setAside({ files, pause }: ScriptRun, dataDir: string, to: string): Promise<void> {
  const part = `${to}.part`;
  for (const name of ['superblock', ...files.list(dataDir)]) {
    if (outlastsGenerations(name) || !files.exists(`${dataDir}/${name}`)) continue;
    files.makeFolder(part, { mode: 0o700 });
    const target = `${part}/${name}`;
    let backups = 1;
    while (files.exists(`${target}.~${backups}~`)) backups += 1;
    if (files.exists(target)) files.rename(target, `${target}.~${backups}~`);
    files.rename(`${dataDir}/${name}`, target);
    await pause();
  }
  if (!files.isFolder(part)) return;
  if (files.exists(`${part}/${FORMER_SUPERBLOCK_FILE}`))
    files.rename(`${part}/${FORMER_SUPERBLOCK_FILE}`, `${part}/superblock`);
  files.rename(part, files.exists(to) ? `${to}.${Date.now()}` : to);
}
