/**
 * The selected prefix and key. They start with those in the address. The address then follows the selection, so that
 * links and reloads lead to the same place. Links to other keys change the selection.
 */
import { useLayoutEffect, useRef, useState } from 'react';
import type { KeyEntry } from '../../../../electron/contract/kv.ts';
import { parseRoute } from '../../../route/route.ts';
import { moveTo } from '../../../route/router.ts';
import { delimiters, folderOf } from './folders.ts';
import { useSettled } from './use-settled.ts';

/** A selected row: a key or a folder. */
export interface Selected {
  readonly kind: KeyEntry['kind'];
  readonly name: string;
}

export interface KeySelection {
  /** The typed prefix. */
  readonly prefix: string;
  readonly selected: Selected | null;
}

const [usual] = delimiters;

export function useKeySelection(clusterId: string): [KeySelection, (selection: KeySelection) => void] {
  const [selection, setSelection] = useState(() => placeOf(namedKey() ?? ''));
  const { prefix, selected } = useSettled(selection, 300);
  const key = selected?.kind === 'key' ? selected.name : folderOf(prefix, usual);
  /** The key in the address when address and selection last agreed. */
  const agreed = useRef(namedKey());
  // A layout effect runs before the first paint. Otherwise it could undo a link that was clicked right after the screen
  // appeared.
  useLayoutEffect(() => {
    const named = namedKey();
    // null: the operator has gone to another screen.
    if (named === null || named === key) return;
    agreed.current = key;
    moveTo({ screen: 'cluster', clusterId, tab: 'data', key });
  }, [clusterId, key]);
  useLayoutEffect(() => {
    const follow = () => {
      const named = namedKey();
      if (named === null || named === agreed.current) return;
      agreed.current = named;
      setSelection(placeOf(named));
    };
    window.addEventListener('hashchange', follow);
    return () => window.removeEventListener('hashchange', follow);
  }, []);
  return [selection, setSelection];
}

/** The key or folder in the address. "": none. null: the address is of another screen. */
function namedKey(): string | null {
  const route = parseRoute(location.hash);
  return route.screen === 'cluster' && route.tab === 'data' ? (route.key ?? '') : null;
}

function placeOf(key: string): KeySelection {
  return {
    prefix: folderOf(key, usual),
    selected: key === '' || key.endsWith(usual) ? null : { kind: 'key', name: key },
  };
}
