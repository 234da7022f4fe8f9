/**
 * The renderer's content security policy: it may load only its own files, and no page may frame it. Shells differ only
 * in what it may connect to.
 */
export function contentSecurityPolicy(connectTo: "'self'" | "'none'"): string {
  return [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self' data:",
    "font-src 'self'",
    `connect-src ${connectTo}`,
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
  ].join('; ');
}
