import { useCallback, useState } from 'react';

/** The width in pixels of the element that gets the returned ref. `defaultPx` applies until it has one. */
export function useElementWidth(defaultPx = 600) {
  const [widthPx, setWidthPx] = useState(defaultPx);
  const measure = useCallback(
    (element: HTMLDivElement) => {
      const observer = new ResizeObserver(([entry]) => setWidthPx(entry?.contentRect.width || defaultPx));
      observer.observe(element);
      return () => observer.disconnect();
    },
    [defaultPx],
  );
  return [widthPx, measure] as const;
}
