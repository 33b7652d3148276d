// Identifies a Helm chart by the files in its archive, because two archives of the same chart differ in their
// timestamps.
import { createHash } from 'node:crypto';
import { gunzipSync } from 'node:zlib';

/**
 * The block size and header fields of the tar format: https://www.gnu.org/software/tar/manual/html_node/Standard.html
 */
const BLOCK_BYTES = 512;
const TAR_HEADER_FIELDS = { name: [0, 100], size: [124, 136], type: [156, 157], prefix: [345, 500] } as const;
/** Helm rejects a chart that is larger than this when decompressed (`MaxDecompressedChartSize`). */
const MAX_CHART_BYTES = 100 * 1024 * 1024;
/**
 * A chart's lock files are left out of its digest, because `helm dependency update` writes a timestamp into them. A
 * changed dependency still changes the digest, because the subcharts are in the archive.
 */
const LOCK_FILE = /\/(?:Chart|requirements)\.lock$/;

const computeSha256 = (content: string | Uint8Array): string => createHash('sha256').update(content).digest('hex');

const listTarFileHashes = (tar: Buffer): readonly string[] => {
  const files: string[] = [];
  for (let offset = 0; offset + BLOCK_BYTES <= tar.length;) {
    const header = tar.subarray(offset, offset + BLOCK_BYTES);
    const readTarHeaderField = ([start, end]: readonly [number, number]): string =>
      header.toString('utf8', start, end).split('\0')[0] ?? '';
    const size = Math.max(0, Number.parseInt(readTarHeaderField(TAR_HEADER_FIELDS.size), 8) || 0);
    const path = `${readTarHeaderField(TAR_HEADER_FIELDS.prefix)}/${readTarHeaderField(TAR_HEADER_FIELDS.name)}`;
    offset += BLOCK_BYTES;
    if (readTarHeaderField(TAR_HEADER_FIELDS.type) === '0' && !LOCK_FILE.test(path))
      files.push(`${path} ${computeSha256(tar.subarray(offset, offset + size))}`);
    offset += Math.ceil(size / BLOCK_BYTES) * BLOCK_BYTES;
  }
  return files;
};

export const computeChartDigest = (archive: Uint8Array): string => {
  try {
    const files = listTarFileHashes(gunzipSync(archive, { maxOutputLength: MAX_CHART_BYTES }));
    return computeSha256(files.length === 0 ? archive : files.toSorted().join('\n'));
  } catch {
    // A corrupt archive is hashed as it is. Helm reports the error when it renders the chart.
    return computeSha256(archive);
  }
};
