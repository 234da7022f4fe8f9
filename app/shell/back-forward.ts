/** Whether the browser can go back or forward. Older browsers do not tell, so the answer there is always yes. */
const known = (window as { navigation?: Navigation }).navigation ?? null;

export function canNavigate(direction: 'back' | 'forward'): boolean {
  if (known === null) return true;
  return direction === 'back' ? known.canGoBack : known.canGoForward;
}

export function subscribeToNavigation(listener: () => void): () => void {
  known?.addEventListener('currententrychange', listener);
  return () => known?.removeEventListener('currententrychange', listener);
}
