import { ArrowLeft, ArrowRight } from 'lucide-react';
import { useSyncExternalStore } from 'react';
import { IconAction } from '../ui/icon-action.tsx';
import { canGo, followHistory } from './back-forward.ts';

/** Back and forward. The desktop application's window has no browser buttons. */
export function BackButtons() {
  const canGoBack = useSyncExternalStore(followHistory, () => canGo('back'));
  const canGoForward = useSyncExternalStore(followHistory, () => canGo('forward'));
  return (
    <span className="flex">
      <IconAction label="Back (Alt ←)" disabled={!canGoBack} onClick={() => history.back()}>
        <ArrowLeft aria-hidden className="size-4" />
      </IconAction>
      <IconAction label="Forward (Alt →)" disabled={!canGoForward} onClick={() => history.forward()}>
        <ArrowRight aria-hidden className="size-4" />
      </IconAction>
    </span>
  );
}
