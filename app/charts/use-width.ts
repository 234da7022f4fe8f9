import { useCallback, useState } from 'react';

const USUAL_PX = 600;

/** The width in pixels of the element that gets the returned ref. */
export function useWidth() {
  const [widthPx, setWidthPx] = useState(USUAL_PX);
  const measure = useCallback((element: HTMLDivElement) => {
    const observer = new ResizeObserver(([entry]) => setWidthPx(entry?.contentRect.width || USUAL_PX));
    observer.observe(element);
    return () => observer.disconnect();
  }, []);
  return [widthPx, measure] as const;
}
