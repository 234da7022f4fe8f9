/** What the address of a bucket says about its region and its layout. Pure. */
import { isIP } from 'node:net';
import { DEFAULT_S3_REGION } from '../../shared/contract/services/backups.ts';

const REGION_IN_HOST = /^(?:.*\.)?s3(?:-fips|-accesspoint)?(?:\.dualstack)?[.-]([a-z]{2}(?:-[a-z]+)+-\d+)\./;
const AWS_HOST =
  /^((?:.+\.)?s3(?:-fips)?(?:\.dualstack)?)(?:[.-][a-z]{2}(?:-[a-z]+)+-\d+)?(\.amazonaws\.com(?:\.cn)?)$/;

/** The settings hold the default region even if none was given, so a region in the address overrides that default. */
export function s3RegionOf({ hostname }: URL, given: string): string {
  return given === DEFAULT_S3_REGION ? (REGION_IN_HOST.exec(hostname)?.[1] ?? given) : given;
}

/** AWS serves a bucket only at the endpoint of its region. Any other host stays as it is. */
export function s3RegionalHostname(region: string, hostname: string): string {
  return hostname.replace(AWS_HOST, `$1.${region}$2`);
}

export interface S3BucketLayout {
  readonly bucketPath: string;
  readonly prefix: string;
}

/**
 * Returns the possible layouts, the likelier first. The bucket's name is either the first folder of the path or part of
 * the host name, and only the server knows which. Only listing depends on the layout, because an object has the same
 * URL in both.
 */
export function s3BucketLayoutsOf({ hostname, pathname }: URL): S3BucketLayout[] {
  const folders = pathname.split('/').filter(Boolean);
  const prefixOf = (names: string[]) => names.map((name) => `${name}/`).join('');
  const inHost = { bucketPath: '/', prefix: prefixOf(folders) };
  const inPath = { bucketPath: `/${folders[0]}`, prefix: prefixOf(folders.slice(1)) };
  if (folders.length === 0) return [inHost];
  if (isIP(hostname) !== 0 || hostname.startsWith('[')) return [inPath];
  return /\.s3[.-]/.test(hostname) ? [inHost, inPath] : [inPath, inHost];
}
