import { startTransition, useEffect, useState } from 'react';
import { flushSync } from 'react-dom';

const AT_THE_LATEST_MS = 500;

/**
 * Follows `value` by a render in the background, in time slices. React starts such a render again after each live
 * update, so on a busy computer it may never end. Then the value is rendered at once.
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
