/**
 * The engine calls that store nothing lasting in the state directory. Only these may be used with a temporary state
 * directory. A call that is not listed counts as a write.
 */
import type { EngineClient } from '../../serve/engine-socket.ts';

type Only<Group extends keyof EngineClient, Call extends keyof EngineClient[Group]> = {
  readonly [_ in Group]: Pick<EngineClient[Group], Call>;
};

export type ReadOnlyClient = Only<'audit', 'list'> &
  // `save` writes only to the user's own file, and the file that `open` fetches lasts only as long as the engine.
  Only<'backups', 'list' | 'scheduled' | 'stored' | 'open' | 'close' | 'verify' | 'save'> &
  Only<'cas', 'list'> &
  Only<'changes', 'preview'> &
  Only<'drills', 'list' | 'report' | 'reports' | 'page' | 'simulate' | 'findCommands'> &
  Only<'fleet', 'get' | 'changes'> &
  Only<'health', 'list' | 'get' | 'busiest'> &
  Only<'history', 'catalogue' | 'query' | 'export' | 'status'> &
  Only<'incidents', 'list' | 'unsearched' | 'thresholds'> &
  Only<'people', 'list'> &
  Only<'probes', 'settle'> &
  // A rehearsal is recorded only for a known cluster, and an empty state directory has none.
  Only<'restores', 'rehearse' | 'lastRehearsals'>;
