// Checks that a plan writes nothing, and that the promoted release is the one that was planned.
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { readAuditEvents, selectWriteEvents } from '../../harness/audit.ts';
import { createWordSeededRandom } from '../../stack/random.ts';
import { getHelmBinaryFolder, type HelmApp, type HelmCase, PROMOTED_OUTCOME, waitForCondition } from './app.ts';

interface HelpFlag {
  readonly name: string;
  readonly takesValue: boolean;
}

/** Cobra prints a type after a flag that takes a value, and `[=…]` if the value is optional. */
const readHelmUpgradeFlags = async (app: HelmApp): Promise<readonly HelpFlag[]> => {
  const { output } = await app.helm('upgrade', '--help');
  const lines = output.slice(output.indexOf('\nFlags:')).matchAll(/^ +(?:-\w, )?(--[\w-]+)( \S+)? {2,}/gm);
  return [...lines].map(([, name = '', type]) => ({ name, takesValue: type !== undefined && !type.includes('[=') }));
};

interface RenderResults {
  /** The manifest for each command line, or null if the action or Helm rejects the line. */
  readonly manifests: readonly (string | null)[];
  readonly valueFlags: readonly string[];
}

/** Runs the action's own Helm client, without the rest of a plan. */
const renderHelmCommandLines = async (
  app: HelmApp,
  lines: readonly string[],
  flags: readonly string[] = [],
): Promise<RenderResults> => {
  const args = [
    join(import.meta.dirname, '../../../../scripts/render-chart.ts'),
    getHelmBinaryFolder(app.major),
    app.folder,
    app.namespace,
  ];
  const running = promisify(execFile)(process.execPath, args, { maxBuffer: 64 * 2 ** 20 });
  running.child.stdin?.end(JSON.stringify({ kubeconfig: app.kubeconfig, lines, flags }));
  return JSON.parse((await running).stdout) as RenderResults;
};

/** Words that could turn a dry run off, or make a flag consume its neighbour. */
const HAZARDOUS_WORDS = [
  '--',
  '-',
  "''",
  '$EMPTY',
  '--dry-run=none',
  '--dry-run=false',
  '-in',
  '-i',
  '-o',
  '-l',
  '--unknown',
  'x=y',
];
const VALID_FLAG_VALUES: Readonly<Record<string, string>> = {
  '--timeout': '1m',
  '--history-max': '1',
  '--burst-limit': '50',
  '--qps': '20',
  '--labels': 'a=b',
  '--server-side': 'true',
  '--output': 'yaml',
  '--values': 'chart/values.yaml',
  '--set-file': 'note=chart/Chart.yaml',
  '--set-json': 'note=1',
};

const generateHelmCommandLine = (random: () => number, flags: readonly HelpFlag[]): string => {
  const pick = <Item>(items: readonly Item[]): Item => items[Math.floor(random() * items.length)] as Item;
  const drawWords = (): string => {
    const flag = pick(flags);
    const chance = random();
    if (chance < 0.1) return pick(HAZARDOUS_WORDS);
    if (!flag.takesValue || chance < 0.25) return flag.name;
    const value = chance < 0.55 ? pick(HAZARDOUS_WORDS) : (VALID_FLAG_VALUES[flag.name] ?? 'note=1');
    return `${flag.name}${pick([' ', '='])}${value}`;
  };
  const words = ['upgrade', pick(['shop', 'shop', 'other']), './chart', '--install', '--set tag=v2'];
  for (let count = 1 + Math.floor(random() * 3); count > 0; count -= 1)
    words.splice(random() < 0.6 ? words.length : Math.floor(random() * words.length), 0, drawWords());
  return words.join(' ');
};

/** The audit log proves nothing about the dry run unless more lines than this reach Helm and render. */
const MIN_RENDERED_LINES = 10;
const MAX_GENERATED_LINES = 600;

const countRendered = (manifests: RenderResults['manifests']): number =>
  manifests.filter((manifest) => manifest !== null).length;

const runGeneratedCommandLinesCase = async (app: HelmApp): Promise<void> => {
  const { seed, full, stack } = app.context;
  await app.install();
  const flags = await readHelmUpgradeFlags(app);

  // These flags would start a program or contact a host, and prove nothing about the dry run.
  const localFlags = flags.filter(({ name }) => !['--repo', '--post-renderer', '--enable-dns'].includes(name));
  const random = createWordSeededRandom(seed, 'helm lines', app.major);
  const danglingFlagLines = localFlags
    .filter((flag) => flag.takesValue)
    .map(({ name }) => `upgrade shop ./chart --set tag=v2 ${name}`);
  const generateLines = (length: number): string[] =>
    Array.from({ length }, () => generateHelmCommandLine(random, localFlags));
  const lines = [...danglingFlagLines, ...generateLines(full ? MAX_GENERATED_LINES : 50)];
  const { manifests, valueFlags } = await renderHelmCommandLines(
    app,
    lines,
    flags.map(({ name }) => name),
  );
  const misread = flags.filter(({ name, takesValue }) => takesValue !== valueFlags.includes(name));
  app.expectEqual(
    `the action knows which of Helm's ${flags.length} flags take a value`,
    [flags.length > 50, misread],
    [true, []],
  );

  // Most generated lines are invalid on purpose, so some seeds need a larger sample.
  let rendered = countRendered(manifests);
  while (rendered <= MIN_RENDERED_LINES && lines.length < MAX_GENERATED_LINES) {
    const moreLines = generateLines(25);
    lines.push(...moreLines);
    rendered += countRendered((await renderHelmCommandLines(app, moreLines)).manifests);
  }
  const plan = await app.upgrade(
    '--install --create-namespace --atomic --set tag=v2,database=true,jobHook=pre-upgrade',
    { command: 'plan' },
  );
  app.expectOutcome('a full `command: plan`', plan, 'planned, planned');

  const requests = readAuditEvents(stack.auditLog, app.user);
  app.expectEqual(
    `${rendered} of ${lines.length} Helm command lines render, with ${requests.length} API requests`,
    rendered > MIN_RENDERED_LINES && requests.length > rendered,
    true,
  );
  app.expectEqual('the audit log has no write', selectWriteEvents(requests), []);
  app.expectEqual('Helm has no new revision', await app.revisions(), ['deployed']);
};

const VALUES_FILES = {
  'a.yaml':
    'big: 9007199254740993\nmillion: 1000000\nlist: [1, two]\ngone: x\nyes: on\nnested: { a: 1, b: null }\ntag: null\n',
  'b.yaml': 'gone: null\nnested: { c: "\\u0085 \\u007f \\u2028 😀 \\\\ \\""}\ntext: |\n  two\n  lines\n"<<": 1e21\n',
  'empty.yaml': '',
  'cert.pem': 'line 1\nline 2, with = and \\\n',
};

/**
 * The action renders copies of the chart and the values files. The result must equal plain Helm's rendering of the
 * originals.
 */
const runValuesMatchHelmCase = async (app: HelmApp): Promise<void> => {
  for (const [name, text] of Object.entries(VALUES_FILES)) fs.writeFileSync(join(app.folder, name), text);
  fs.writeFileSync(join(app.folder, 'store.jks'), Buffer.from([0xfe, 0xed, 0, 0xff, 10]));
  fs.writeFileSync(join(app.chart, '.helmignore'), 'ignored.txt\n');
  for (const name of ['ignored.txt', 'kept.txt']) fs.writeFileSync(join(app.chart, name), name);
  const data = `{ all: {{ printf "%#v %s %s" .Values (keys (.Files.Glob "*.txt" | toYaml | fromYaml)) .Chart.Version | b64enc }} }`;
  fs.writeFileSync(
    join(app.chart, 'templates/values.yaml'),
    `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: all }\ndata: ${data}\n`,
  );
  await app.install('note=first');
  const lines = [
    '-f a.yaml -f b.yaml --set million2=1000000,list[1]=2',
    '--values=b.yaml,a.yaml --set-file cert=cert.pem,nested.store=store.jks --set cert=x',
    '--set-file files={cert.pem,store.jks} --set-json nested={} --reuse-values',
    '-f b.yaml --reuse-values --set note=null',
    '-f empty.yaml',
  ];
  const { manifests } = await renderHelmCommandLines(
    app,
    lines.map((line) => `upgrade shop ./chart ${line}`),
  );
  for (const [index, line] of lines.entries()) {
    const plain = await app.helm('upgrade', 'shop', './chart', ...line.split(' '), '--dry-run=server', '-o', 'json');
    const expected = plain.ok ? (JSON.parse(plain.output) as { manifest: string }).manifest : plain.output;
    app.expectEqual(`\`${line}\` renders as with plain Helm`, manifests[index] === expected, true);
  }
};

const runChangingRepositoryCase = async (app: HelmApp): Promise<void> => {
  await app.install('flags=1');
  const repository = join(app.folder, 'repository');
  const publish = async (version: string, size: string): Promise<void> => {
    fs.appendFileSync(
      join(app.chart, 'templates/web.yaml'),
      `---\napiVersion: v1\nkind: ConfigMap\nmetadata: { name: from-${version} }\n`,
    );
    await app.helm('package', app.chart, '--version', version, '--destination', repository);
    await app.helm('repo', 'index', repository);
    fs.writeFileSync(join(repository, 'values.yaml'), `tag: v2\nflags: ${size}\n`);
  };
  await publish('1.1.0', 'tested');
  const downloads: string[] = [];
  const server = createServer(({ url = '' }, response) => {
    downloads.push(url);
    response.end(fs.readFileSync(join(repository, url)));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const action = app.start({ helm: `upgrade shop shop --repo ${url} -f ${url}/values.yaml`, interval: '5s' });
  await waitForCondition('the canary exists', async () => (await app.field('deployment/web-canary', '.kind')) !== '');
  await publish('1.2.0', 'untested');
  app.expectOutcome('a release from a repository', await action.done, PROMOTED_OUTCOME);
  server.close();
  app.expectEqual('each file is downloaded once', downloads.toSorted(), [
    '/index.yaml',
    '/shop-1.1.0.tgz',
    '/values.yaml',
  ]);
  const promoted = [await app.field('configmap/from-1.2.0', '.kind'), await app.field('configmap/flags', '.data.SIZE')];
  app.expectEqual('the analysed chart and values are promoted', promoted, ['', 'tested']);
};

export const HELM_PLAN_CASES: readonly HelmCase[] = [
  { name: 'lines', short: [3, 4], play: runGeneratedCommandLinesCase },
  { name: 'values', short: [3, 4], play: runValuesMatchHelmCase },
  { name: 'moving', short: [3], play: runChangingRepositoryCase },
];
