import { type RefCallback, useCallback, useState } from 'react';

/** One observer for all elements: creating one per table row is noticeably slow. */
const observer = new IntersectionObserver(
  (entries) => {
    for (const { target, isIntersecting } of entries) listeners.get(target)?.(isIntersecting);
  },
  { scrollMargin: '200px' },
);
const listeners = new WeakMap<Element, (isNear: boolean) => void>();

/** Reports whether the element is near the visible part, until the returned function is called. */
export function observeNearness(element: Element, listener: (isNear: boolean) => void): () => void {
  listeners.set(element, listener);
  observer.observe(element);
  return () => observer.unobserve(element);
}

/** Whether an element is visible or less than 200 pixels away from the visible part. false until known. */
export function useIsNearViewport<E extends Element>(): { readonly ref: RefCallback<E>; readonly isNear: boolean } {
  const [isNear, setIsNear] = useState(false);
  const ref = useCallback((element: E) => observeNearness(element, setIsNear), []);
  return { ref, isNear };
}
