/** Whether the browser can go back or forward. Older browsers do not tell, so the answer there is always yes. */
const known = (window as { navigation?: Navigation }).navigation ?? null;

export function canGo(way: 'back' | 'forward'): boolean {
  if (known === null) return true;
  return way === 'back' ? known.canGoBack : known.canGoForward;
}

export function followHistory(listener: () => void): () => void {
  known?.addEventListener('currententrychange', listener);
  return () => known?.removeEventListener('currententrychange', listener);
}
