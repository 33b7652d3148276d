// Asks the real kubectl what files mean. `--local` needs no cluster.
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { BIN } from '../../stack/settings.ts';

/** The objects of a file, or null if kubectl refuses it. */
export type KubectlReading = readonly unknown[] | null;

interface PrintedObject {
  readonly apiVersion?: string;
  readonly kind?: string;
  readonly metadata?: { readonly name?: string } | null;
}

const MARKER = 'EndOfFile';
/** These are about the items of a list. */
const ERROR_WITHOUT_FILE = /unable to get type info|is not a list/;
/** An error without a file makes kubectl read its batch again, so batches are small. */
const BATCH_SIZE = 250;

/** `--local` prints objects that `kubectl apply` refuses. */
const canBeApplied = ({ apiVersion, kind, metadata }: PrintedObject): boolean =>
  Boolean(apiVersion && kind && metadata?.name);

/** An integer that a JavaScript number cannot hold must not compare equal to its rounded value. */
const keepDigits = (_key: string, value: unknown, context?: { readonly source?: string }): unknown => {
  const source = context?.source ?? '';
  return typeof value === 'number' && /^-?\d{16,}$/.test(source) && source !== String(value)
    ? `integer ${source}`
    : value;
};

const runKubectl = (folder: string): Promise<{ readonly stdout: string; readonly stderr: string }> =>
  new Promise((resolve, reject) => {
    const args = [
      'patch',
      '--local',
      '--type=merge',
      '--patch={}',
      '--output=json',
      '--show-managed-fields',
      '--filename=.',
    ];
    const options = { cwd: folder, env: { HOME: folder }, maxBuffer: 2 ** 28 };
    execFile(join(BIN, 'kubectl'), args, options, (error, stdout, stderr) =>
      error !== null && error.code !== 1 ? reject(error) : resolve({ stdout, stderr }),
    );
  });

/** One process reads all files. A marker object after each file tells which objects are whose, and errors name their file. */
const readBatch = async (parent: string, texts: readonly string[]): Promise<readonly KubectlReading[]> => {
  const folder = mkdtempSync(join(parent, 'kubectl-'));
  const nameFile = (index: number): string => `file-${String(index).padStart(6, '0')}`;
  for (const [index, text] of texts.entries()) {
    writeFileSync(join(folder, `${nameFile(index)}-a.yaml`), text);
    writeFileSync(
      join(folder, `${nameFile(index)}-b.yaml`),
      `{"apiVersion":"v1","kind":"${MARKER}","metadata":{"name":"a"}}`,
    );
  }
  const { stdout, stderr } = await runKubectl(folder);
  rmSync(folder, { recursive: true });
  // A few errors name no file. Halving the batch finds it.
  if (ERROR_WITHOUT_FILE.test(stderr)) {
    if (texts.length === 1) return [null];
    const [first, second] = [texts.slice(0, texts.length >> 1), texts.slice(texts.length >> 1)];
    return [...(await readBatch(parent, first)), ...(await readBatch(parent, second))];
  }
  const objects: readonly PrintedObject[] = JSON.parse(`[${stdout.replace(/\n\}\n\{/g, '},{')}]`, keepDigits);
  const readings: PrintedObject[][] = [[]];
  for (const object of objects) {
    if (object.kind === MARKER) readings.push([]);
    else readings.at(-1)?.push(object);
  }
  if (readings.length !== texts.length + 1) throw new Error(`kubectl stopped early: ${stderr.slice(-500)}`);
  const refused = new Set(stderr.match(/file-\d{6}/g));
  return readings
    .slice(0, -1)
    .map((reading, index) => (refused.has(nameFile(index)) || !reading.every(canBeApplied) ? null : reading));
};

export const readWithKubectl = async (parent: string, texts: readonly string[]): Promise<readonly KubectlReading[]> => {
  const readings: KubectlReading[] = [];
  for (let start = 0; start < texts.length; start += BATCH_SIZE)
    readings.push(...(await readBatch(parent, texts.slice(start, start + BATCH_SIZE))));
  return readings;
};
