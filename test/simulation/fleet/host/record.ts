/** A cluster's lock and record on a simulated host, in the files that `host-scripts.ts` writes. */
import {
  changeLockOrClusterRecord,
  type HostRecordReply,
  type LockAndClusterRecord,
  readLockAndClusterRecord,
} from '../../../../electron/engine/changes/sharing/record/ask-host.ts';
import type { ClusterRecordLocation } from '../../../../electron/engine/changes/sharing/record/host-scripts.ts';
import { parseOperationLockOwner } from '../../../../electron/engine/changes/sharing/record/lock-file.ts';
import { parentOf } from './files.ts';
import { exclusive, inTheWay, type ScriptRun } from './script-run.ts';

/** As the shell reads it: a field of the top level, on a line of its own. "": there is none. */
function field(text: string | undefined, name: string): string {
  return new RegExp(`^  "${name}": "?([A-Za-z0-9./-]*)"?,?$`, 'm').exec(text ?? '')?.[1] ?? '';
}

const isNumber = (text: string) => /^\d+$/.test(text);

function keptOn({ host, files }: ScriptRun, { place, clusterId, holder }: ClusterRecordLocation): LockAndClusterRecord {
  const path = place.operationLock(clusterId);
  const text = files.text(path);
  const found = {
    owner: text ? parseOperationLockOwner(text) : null,
    recordText: files.text(place.clusterRecord(clusterId)) || null,
  };
  const [until, ttl] = [field(text, 'expiresUptimeSeconds'), field(text, 'ttlSeconds')];
  if (!isNumber(until) || !isNumber(ttl))
    return { ...found, lock: files.exists(path) ? 'foreign' : 'free', leftSeconds: 0 };
  const isSameBoot = field(text, 'bootId') === host.bootId && Number(until) - host.uptimeSeconds <= Number(ttl);
  const leftSeconds = Math.max(0, Number(isSameBoot ? until : ttl) - host.uptimeSeconds);
  const ofOther = leftSeconds > 0 ? 'held' : 'expired';
  return { ...found, lock: field(text, 'holder') === holder ? 'own' : ofOther, leftSeconds };
}

export const read = exclusive(readLockAndClusterRecord, (run, at) => ({ kept: keptOn(run, at), made: [], done: null }));

export const change = exclusive(changeLockOrClusterRecord, (run, { change: asked, ...at }): HostRecordReply => {
  const { host, files } = run;
  const [lock, record] = [at.place.operationLock(at.clusterId), at.place.clusterRecord(at.clusterId)];
  const kept = keptOn(run, at);
  const refused = { kept, made: [], done: null };
  const isMine = kept.lock === 'own' && field(files.text(lock), 'token') === at.token;
  const putLock = ({ lines, ttlSeconds }: { lines: string; ttlSeconds: number }) => {
    const head = `{\n  "formatVersion": 1,\n  "bootId": "${host.bootId}",\n`;
    files.write(lock, `${head}  "expiresUptimeSeconds": ${host.uptimeSeconds + ttlSeconds},\n${lines}`);
  };
  switch (asked.kind) {
    case 'take': {
      if (kept.lock === 'held' || kept.lock === 'foreign') return refused;
      const made = makeFolders(run, at, lock);
      putLock(asked);
      return { kept, made, done: 'taken' };
    }
    case 'renew':
      if (!isMine) return refused;
      putLock(asked);
      return { kept: null, made: [], done: 'renewed' };
    case 'write': {
      const sequence = field(files.text(record), 'sequence');
      const isLower = !files.exists(record) || (isNumber(sequence) && Number(sequence) < asked.sequence);
      if (!isMine || !isLower) return refused;
      const made = makeFolders(run, at, record);
      files.write(record, asked.text);
      return { kept: null, made, done: 'written' };
    }
    case 'release':
      if (isMine) files.remove(lock);
      for (const folder of asked.made.toSorted((a, b) => b.length - a.length)) files.removeEmpty(folder);
      return { kept: null, made: [], done: 'released' };
  }
});

/** The file's folder and its parent. Returns those that were missing. */
function makeFolders({ files, user }: ScriptRun, { place }: ClusterRecordLocation, path: string): string[] {
  const folder = parentOf(path);
  const missing = [parentOf(folder), folder].filter((one) => !files.isFolder(one));
  for (const one of missing) {
    if (files.exists(one)) throw inTheWay(`${one} is a symbolic link, not a directory`);
    files.makeFolder(one, { owner: user, group: user, mode: one === folder || place.name === 'home' ? 0o700 : 0o755 });
  }
  return missing;
}
