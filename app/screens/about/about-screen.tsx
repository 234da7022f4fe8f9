/** Synod's version and licence, and the notices of everything that comes with it. Needs no engine. */
import { useQuery } from '@tanstack/react-query';
import { ChevronRight } from 'lucide-react';
import {
  LICENCE_NOTICES_FILE,
  LICENCE_NOTICES_MODULE,
  type LicenceNotice,
  type LicenceNotices,
} from '../../../electron/shared/notices.ts';
import { Card } from '../../ui/card.tsx';

/** The notices are a separate module, because they list this bundle's packages and so are written after it is built. */
async function loadNotices(): Promise<LicenceNotices> {
  const address = new URL(LICENCE_NOTICES_MODULE, document.baseURI).href;
  return ((await import(/* @vite-ignore */ address)) as { default: LicenceNotices }).default;
}

export function AboutScreen() {
  const { data, isError } = useQuery({ queryKey: ['notices'], queryFn: loadNotices });
  return (
    <div className="grid max-w-4xl content-start gap-4 px-5 pt-4 pb-8">
      <header>
        <h1 className="text-xl font-semibold">About Synod</h1>
        <p className="text-dim">
          A console for Paxos clusters over SSH. Every Synod package includes the licences below in the file{' '}
          {LICENCE_NOTICES_FILE}.
        </p>
      </header>
      {isError && <p role="alert">The licences could not be loaded. Reload the page while Synod is running.</p>}
      {data !== undefined && (
        <>
          <Card title="Version and licence">
            <NoticeRow notice={data.own} />
          </Card>
          <Card title="Bundled software and fonts">
            {data.others.map((notice) => (
              <NoticeRow key={`${notice.name} ${notice.version}`} notice={notice} />
            ))}
          </Card>
        </>
      )}
    </div>
  );
}

/** A `details`, so that the browser's search finds text that is folded away. */
function NoticeRow({ notice }: { notice: LicenceNotice }) {
  return (
    <details className="group border-line not-first-of-type:border-t">
      <summary className="flex cursor-pointer items-center gap-2 py-1.5">
        <ChevronRight aria-hidden className="size-3.5 text-dim transition-transform group-open:rotate-90" />
        <span className="font-medium">{notice.name}</span>
        <span className="font-mono text-xs text-dim">{notice.version}</span>
        <span className="ml-auto text-xs text-dim">{notice.licence}</span>
      </summary>
      <pre className="mb-2.5 rounded-md border border-line bg-bg px-3 py-2 font-mono text-xs whitespace-pre-wrap [font-variant-ligatures:none] [overflow-wrap:anywhere]">
        {notice.text}
      </pre>
    </details>
  );
}
