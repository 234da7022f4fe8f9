/** Answers the web server's HTTP requests. `browser-session.ts` describes those about sessions. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { BUNDLE_URL_PATH } from '../contract/incidents/bundle.ts';
import {
  LINK_TOKEN_PARAMETER,
  SESSION_HEADER,
  SESSION_URL_PATH,
  type SignInRefusal,
  SSO_ATTEMPT_HEADER,
  SSO_FINISH_URL_PATH,
  SSO_START_URL_PATH,
} from '../shared/browser-session.ts';
import { contentSecurityPolicy } from '../shared/content-policy.ts';
import { sendAppFile } from './app-files.ts';
import type { Refused, SignIns } from './sign-ins.ts';
import { browserAddressOf, type ConsoleSite, hasOwnHost, hasOwnOrigin } from './site.ts';

export interface RequestDeps extends Pick<SignInRefusal, 'command' | 'hasSso'> {
  readonly site: ConsoleSite;
  readonly signIns: SignIns;
  readonly appDir: string;
  readonly bundle: Uint8Array | undefined;
}

interface Reply {
  readonly status: number;
  readonly body?: string | Uint8Array;
  readonly type?: string;
}

const WRONG_ADDRESS =
  'This console does not answer at this address. Open it at 127.0.0.1 or localhost, directly or through ssh -L, or pass this address to: synod serve --url\n';

const json = (status: number, value: object): Reply => ({
  status,
  body: JSON.stringify(value),
  type: 'application/json',
});

export async function answerRequest(request: IncomingMessage, response: ServerResponse, deps: RequestDeps) {
  setSecurityHeaders(response);
  const url = URL.parse(request.url ?? '/', 'http://127.0.0.1');
  const send = ({ status, body, type = 'text/plain; charset=utf-8' }: Reply) =>
    void response.writeHead(status, { 'content-type': type, 'cache-control': 'no-store' }).end(body);
  if (!hasOwnHost(request, deps.site)) return send({ status: 421, body: WRONG_ADDRESS });
  if (url === null) return send({ status: 400 });
  const isRead = request.method === 'GET' || request.method === 'HEAD';
  if (isRead && url.pathname !== BUNDLE_URL_PATH) return await sendAppFile(response, deps.appDir, url.pathname);
  // Browsers name the origin of every such request from another site. Programs name none.
  if (request.headers.origin !== undefined && !hasOwnOrigin(request, deps.site))
    return send({ status: 421, body: WRONG_ADDRESS });
  // A failure of the engine is no refusal: the browser keeps its session, and tries again.
  send(await replyTo(request, url, deps).catch(() => ({ status: 503 })));
}

async function replyTo(request: IncomingMessage, url: URL, deps: RequestDeps): Promise<Reply> {
  const { signIns, bundle, command, hasSso } = deps;
  const header = (name: string) => String(request.headers[name] ?? '');
  const secret = header(SESSION_HEADER);
  const address = browserAddressOf(request, deps.site);
  const refuse = (refused: Refused) =>
    json(refused.reason === 'tooManyFailures' ? 429 : 403, { ...refused, command, hasSso } satisfies SignInRefusal);
  const session = (result: string | Refused) =>
    typeof result === 'string' ? { status: 200, body: result } : refuse(result);

  switch (`${request.method} ${url.pathname}`) {
    case `POST ${SESSION_URL_PATH}`: {
      const token = url.searchParams.get(LINK_TOKEN_PARAMETER);
      const opened = token === null ? { reason: 'noSession' as const } : await signIns.withLink(token, secret, address);
      return session(typeof opened !== 'string' && (await signIns.admits(secret)) ? secret : opened);
    }
    case `DELETE ${SESSION_URL_PATH}`:
      await signIns.signOut(secret);
      return { status: 204 };
    case `POST ${SSO_START_URL_PATH}`: {
      const started = await signIns.startSso();
      return 'reason' in started ? refuse(started) : json(200, started);
    }
    case `POST ${SSO_FINISH_URL_PATH}`:
      return session(await signIns.finishSso(url.searchParams, header(SSO_ATTEMPT_HEADER), address));
    case `GET ${BUNDLE_URL_PATH}`:
      if (bundle === undefined) return { status: 404 };
      return (await signIns.admits(secret)) ? { status: 200, body: bundle, type: 'application/gzip' } : { status: 403 };
    default:
      return { status: 405 };
  }
}

function setSecurityHeaders(response: ServerResponse): void {
  response.setHeader('content-security-policy', contentSecurityPolicy("'self'"));
  response.setHeader('x-content-type-options', 'nosniff');
  response.setHeader('referrer-policy', 'no-referrer');
  response.setHeader('cross-origin-opener-policy', 'same-origin');
  response.setHeader('cross-origin-resource-policy', 'same-origin');
}
