import { startTransition, useEffect, useState } from 'react';
import { flushSync } from 'react-dom';

const AT_THE_LATEST_MS = 500;

/**
 * Follows `value` in a React transition. React restarts a transition after each live update, so on a busy computer it
 * may never finish. After `AT_THE_LATEST_MS` the value is therefore rendered synchronously.
 */
export function useTransitionValue<T>(value: T, first: T = value): T {
  const [shown, setShown] = useState(first);
  useEffect(() => {
    if (shown === value) return undefined;
    startTransition(() => setShown(value));
    const timer = setTimeout(() => flushSync(() => setShown(value)), AT_THE_LATEST_MS);
    return () => clearTimeout(timer);
  }, [value, shown]);
  return shown;
}
