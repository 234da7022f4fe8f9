/**
 * The renderer's entry point. It runs in a browser sandbox and knows only the engine's contract. The code map lists the folders; each
 * imports only those below it.
 */
import { QueryClientProvider } from '@tanstack/react-query';
import { type ReactNode, StrictMode } from 'react';
import { createRoot } from 'react-dom/client';
import { installValidationMessages } from '../cluster-node/shared/contract/common/validation-messages.ts';
import { BUNDLE_PAGE_PARAMETER, BUNDLE_URL_PATH } from '../electron/contract/incidents/bundle.ts';
import { openBundle, handleDroppedBundles } from './live/bundle.ts';
import { watchFleet } from './live/fleet.ts';
import { watchHostHealths } from './live/host-health.ts';
import { watchIncidents } from './live/incidents/incidents.ts';
import { watchOutages } from './live/outages.ts';
import { watchPrompts } from './live/prompts.ts';
import { watchTrialCluster } from './live/trial.ts';
import { interceptLinkClicks } from './route/router.ts';
import { App, BundleViewerApp } from './shell/app.tsx';
import { reopenLastScreen } from './shell/last-screen.ts';
import { NoSession } from './shell/no-session.tsx';
import { followTheme } from './shell/theme.ts';
import { watchWindowActivity } from './state/attention.ts';
import { queryClient } from './state/calls.ts';
import { keepEngineConnected } from './state/connection.ts';
import { desktopBridge } from './state/desktop.ts';
import { isAllowed, watchPerson } from './state/person.ts';
import { openSession, sessionHeaders } from './state/session.ts';
import './ui/theme.css';

installValidationMessages();
followTheme();
watchWindowActivity();
handleDroppedBundles();

const root = document.getElementById('root');
if (root === null) throw new Error('index.html has no #root');
if (desktopBridge !== null) render(root, startConsole());
else void openSession().then((obstacle) => render(root, obstacle ? <NoSession obstacle={obstacle} /> : start()));

function start(): ReactNode {
  return new URLSearchParams(location.search).has(BUNDLE_PAGE_PARAMETER) ? startBundleViewer() : startConsole();
}

function startBundleViewer(): ReactNode {
  void openBundle(fetch(BUNDLE_URL_PATH, { headers: sessionHeaders() }).then((answer) => answer.blob()));
  return <BundleViewerApp />;
}

function startConsole(): ReactNode {
  keepEngineConnected();
  if (desktopBridge === null) watchPerson(watchEngine);
  else {
    interceptLinkClicks();
    watchEngine();
  }
  return <App />;
}

/** The screens wait for the fleet, so none of them makes a call before the person's role is known. */
function watchEngine(): void {
  reopenLastScreen();
  watchFleet();
  watchOutages();
  watchHostHealths();
  if (isAllowed('prompts.watch')) watchPrompts();
  watchIncidents();
  if (isAllowed('lab.load')) watchTrialCluster();
}

function render(container: HTMLElement, page: ReactNode): void {
  createRoot(container).render(
    <StrictMode>
      <QueryClientProvider client={queryClient}>{page}</QueryClientProvider>
    </StrictMode>,
  );
}
