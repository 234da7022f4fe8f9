import { useCallback, useState } from 'react';

const DEFAULT_PX = 600;

/** The width in pixels of the element that gets the returned ref. */
export function useElementWidth() {
  const [widthPx, setWidthPx] = useState(DEFAULT_PX);
  const measure = useCallback((element: HTMLDivElement) => {
    const observer = new ResizeObserver(([entry]) => setWidthPx(entry?.contentRect.width || DEFAULT_PX));
    observer.observe(element);
    return () => observer.disconnect();
  }, []);
  return [widthPx, measure] as const;
}
