import { posix } from 'node:path';
import { describe, expect, test } from 'vitest';
import { codeOf, files, importsOf, textOf } from '../../scripts/sources.ts';

// The layers of docs/architecture.md, from the bottom. A folder imports only from lower layers, not from its own.
const MODEL = ['findings', 'kube/objects', 'promql', 'model'];
const LAYERS: readonly (readonly string[])[] = [
  ['util'],
  // These four refer to each other's types, and count as one folder.
  MODEL,
  ['ports', 'analysis', 'kube/kubeconfig', 'kube/manifests'],
  ['rollout/machine'],
  ['workloads', 'routers', 'rollout/watchdog', 'report'],
  ['rules', 'config'],
  ['migrate'],
  ['kube/client', 'providers', 'github', 'notifiers', 'system'],
  ['rollout/state'],
  ['rollout/reconciler'],
  ['preflight'],
  ['controllers', 'whole-release'],
  ['commands'],
  ['bootstrap'],
  ['action', 'cli'],
  ['main.ts'],
];

// They implement the ports. Only a front end chooses them: the layers in between get them as arguments.
const ADAPTERS = [
  'routers',
  'rollout/watchdog',
  'kube/client',
  'providers',
  'github',
  'notifiers',
  'system',
  'rollout/state',
];
const FRONT_ENDS = ['bootstrap', 'action', 'cli'];

// Between the subfolders of one folder: the key never imports from these.
const NEVER: Readonly<Record<string, RegExp>> = {
  'src/config/text': /^src\/config(?!\/text$)/,
  // Shared router code knows no router, and its two ways to split traffic do not know each other.
  'src/routers/base': /^src\/routers(?!\/base$)/,
  'src/routers/base/sibling': /^src\/routers(?!\/base)|\/weighted$/,
  'src/routers/base/weighted': /^src\/routers(?!\/base)|\/sibling$/,
  'src/workloads/deployment/read': /^src\/workloads(?!\/deployment\/read$)/,
};

// The only places that know a library. A library that is not named here may not be imported in src/ at all.
const LIBRARIES: Readonly<Record<string, readonly string[]>> = {
  '@actions/core': ['action', 'github'],
  '@actions/github': ['github'],
  '@kubernetes/client-node': ['kube/kubeconfig'],
  'node-fetch': ['system'],
  hpagent: ['system'],
  // Reads only; writes are repeated by the reconciler, from a fresh read.
  'p-retry': ['system', 'kube/client'],
  yaml: ['config', 'migrate', 'kube/kubeconfig', 'kube/manifests', 'cli'],
  zod: ['model', 'rollout/state', 'config', 'report', 'providers', 'controllers'],
  '@prometheus-io/lezer-promql': ['promql'],
  'fastest-levenshtein': ['util', 'providers', 'preflight'],
  commander: ['cli'],
  '@clack/prompts': ['cli'],
  'log-update': ['cli'],
  re2js: ['promql'],
  'markdown-table': ['migrate', 'report'],
};

// With `import type` only, so that nothing of them is loaded.
const TYPE_LIBRARIES: Readonly<Record<string, readonly string[]>> = {
  '@kubernetes/client-node': ['kube/objects'],
  '@lezer/common': ['promql', 'config'],
};

const PURE = [
  ...['util', ...MODEL, 'analysis', 'rollout/machine', 'workloads', 'routers', 'rollout/watchdog', 'report'],
  ...['kube/manifests', 'rules', 'config', 'migrate', 'controllers/adapters', 'controllers/machine'],
];

const IMPURE: readonly (readonly [what: string, pattern: RegExp])[] = [
  ['the clock', /\bDate\s*\.\s*now\b|\bnew\s+Date\s*(?:\(\s*\)|[;,)\]}])|(?<!new\s)\bDate\s*\(|\bperformance\s*\./],
  ['randomness', /\bMath\s*\.\s*random\b|\brandom(?:UUID|Bytes|Int|FillSync)\b|\bgetRandomValues\b/],
  ['the process', /\bprocess\s*[.[]|\bglobalThis\b/],
  ['a timer', /\bset(?:Timeout|Interval|Immediate)\b|\bqueueMicrotask\b/],
  ['output', /\bconsole\s*\./],
  ['the network', /\bfetch\s*\(/],
];

const sources = files('src/**/*.ts');
const partOf = (file: string): string => LAYERS.flat().find((part) => `${file}/`.startsWith(`src/${part}/`)) ?? '';
const layerOf = (part: string): number => LAYERS.findIndex((layer) => layer.includes(part));
const isRelative = (specifier: string): boolean => specifier.startsWith('.');
const resolve = (from: string, specifier: string): string => posix.join(posix.dirname(from), specifier);
const packageOf = (specifier: string): string =>
  specifier
    .split('/')
    .slice(0, specifier.startsWith('@') ? 2 : 1)
    .join('/');

const graph = new Map(sources.map((file) => [file, importsOf(textOf(file))]));
const edges = new Map(
  [...graph].map(([file, all]) => [file, all.filter(isRelative).map((specifier) => resolve(file, specifier))]),
);

/** The imports for which `isWrong` holds, as `from -> to`. */
const importsWhere = (isWrong: (file: string, target: string) => boolean): readonly string[] =>
  [...edges].flatMap(([file, targets]) =>
    targets.filter((target) => isWrong(file, target)).map((target) => `${file} -> ${target}`),
  );

/** The files of a folder, and all that they import, directly or not. */
const reachedFrom = (folder: string): readonly string[] => {
  const reached = new Set(files(`src/${folder}/**/*.ts`));
  for (const file of reached) for (const target of edges.get(file) ?? []) reached.add(target);
  return [...reached];
};

/** The first cycle that a walk from `start` comes to, as the files on it. */
const cycleIn = (links: ReadonlyMap<string, readonly string[]>): readonly string[] | null => {
  const done = new Set<string>();
  const walk = (file: string, path: readonly string[]): readonly string[] | null => {
    if (path.includes(file)) return [...path.slice(path.indexOf(file)), file];
    if (done.has(file)) return null;
    for (const next of links.get(file) ?? []) {
      const found = walk(next, [...path, file]);
      if (found) return found;
    }
    done.add(file);
    return null;
  };
  for (const file of links.keys()) {
    const found = walk(file, []);
    if (found) return found;
  }
  return null;
};

const impurities = (code: string): readonly string[] =>
  IMPURE.filter(([, pattern]) => pattern.test(code)).map(([what]) => what);

describe('the reader of sources', () => {
  test('sees every form of import and none in a comment or a string', () => {
    const text = [
      "import { a } from './a.ts';",
      "import type {\n  B,\n} from './b.ts';",
      "export { c } from './c.ts';",
      "import './d.ts';",
      "const e = await import('./e.ts');",
      "// import { f } from './f.ts';",
      "/* import { g } from './g.ts'; */",
    ].join('\n');

    expect([...importsOf(text)].sort()).toEqual(['./a.ts', './b.ts', './c.ts', './d.ts', './e.ts']);
  });

  test('keeps code and drops comments, strings and regular expressions', () => {
    const template = '`x $' + '{process.pid} setTimeout`';
    const code = codeOf(`// Date.now\nconst a = 'Date.now'; const b = /Date.now'/; const c = ${template};`);

    expect(impurities(code)).toEqual(['the process']);
  });

  test.each([
    ['Date.now()', 'the clock'],
    ['new Date()', 'the clock'],
    ['Math.random()', 'randomness'],
    ['crypto.randomUUID()', 'randomness'],
    ['process.env', 'the process'],
    ["process['env']", 'the process'],
    ['setTimeout(f, 1)', 'a timer'],
    ['console.log(1)', 'output'],
    ["fetch('x')", 'the network'],
  ])('calls %s impure', (code, what) => {
    expect(impurities(codeOf(code))).toContain(what);
  });

  test('calls a date made from an argument pure', () => {
    expect(impurities('new Date(at).toISOString()')).toEqual([]);
  });

  test('finds a cycle', () => {
    const links = new Map([
      ['a', ['b']],
      ['b', ['c']],
      ['c', ['b']],
    ]);

    expect(cycleIn(links)).toEqual(['b', 'c', 'b']);
  });
});

test('the map names files that exist', () => {
  const named = [...textOf('docs/architecture.md').matchAll(/`([\w-]+\/[\w/-]+\.ts)`/g)].map(([, file = '']) => file);
  const known = files('src/**/*.ts', 'test/contract/*.ts');

  expect(named.length).toBeGreaterThan(10);
  expect(named.filter((file) => !known.includes(`src/${file}`) && !known.includes(file))).toEqual([]);
});

describe('imports', () => {
  test('every file of src/ is in a layer, and every folder of a layer exists', () => {
    expect(sources.filter((file) => partOf(file) === '')).toEqual([]);
    expect(LAYERS.flat().filter((part) => !sources.map(partOf).includes(part))).toEqual([]);
  });

  test('lead to files that exist, named with their ending', () => {
    expect(importsWhere((_, target) => !edges.has(target))).toEqual([]);
  });

  test('go down the layers', () => {
    const goesDown = (from: string, to: string): boolean =>
      from === to || layerOf(to) < layerOf(from) || (MODEL.includes(from) && MODEL.includes(to));

    expect(importsWhere((file, target) => !goesDown(partOf(file), partOf(target)))).toEqual([]);
  });

  test('of an adapter are only in a front end or another adapter', () => {
    const may = [...ADAPTERS, ...FRONT_ENDS];

    expect(importsWhere((file, target) => ADAPTERS.includes(partOf(target)) && !may.includes(partOf(file)))).toEqual(
      [],
    );
  });

  test('keep subfolders apart', () => {
    const { dirname } = posix;

    expect(Object.keys(NEVER).filter((folder) => !sources.some((file) => dirname(file) === folder))).toEqual([]);
    expect(importsWhere((file, target) => NEVER[dirname(file)]?.test(dirname(target)) === true)).toEqual([]);
  });

  test('form no cycle, types included', () => {
    expect(cycleIn(edges)).toBeNull();
  });

  test('name a library only where it is known', () => {
    const isTypeOnly = (file: string, specifier: string): boolean =>
      TYPE_LIBRARIES[packageOf(specifier)]?.includes(partOf(file)) === true &&
      !importsOf(textOf(file).replace(/^import type [^;]*;/gm, '')).includes(specifier);
    const wrong = [...graph].flatMap(([file, all]) =>
      all
        .filter((specifier) => !isRelative(specifier) && !specifier.startsWith('node:'))
        .filter((specifier) => !LIBRARIES[packageOf(specifier)]?.includes(partOf(file)) && !isTypeOnly(file, specifier))
        .map((specifier) => `${file} -> ${specifier}`),
    );

    expect(wrong).toEqual([]);
  });

  test('ports hold types only', () => {
    const values = files('src/ports/*.ts').filter((file) =>
      /\bexport\s+(?:async\s+)?(?:const|let|var|function|class)\b/.test(codeOf(textOf(file))),
    );

    expect(values).toEqual([]);
  });

  test.each(['test/sandbox', 'test/e2e', 'test/explore', 'test/acceptance'])(
    '%s imports nothing from src/',
    (folder) => {
      const wrong = files(`${folder}/**/${folder === 'test/acceptance' ? '*' : '!(*.test)'}.ts`).flatMap((file) =>
        importsOf(textOf(file))
          .filter((specifier) => isRelative(specifier) && resolve(file, specifier).startsWith('src/'))
          .map((specifier) => `${file} -> ${specifier}`),
      );

      expect(wrong).toEqual([]);
    },
  );
});

describe('purity', () => {
  test.each(PURE)('%s has no clock, randomness, timer, environment, output or network', (part) => {
    const wrong = reachedFrom(part).flatMap((file) =>
      impurities(codeOf(textOf(file))).map((what) => `${file}: ${what}`),
    );

    expect(wrong).toEqual([]);
  });

  // A hash of its arguments is a function like any other.
  test.each(PURE)('%s takes nothing from Node but a hash', (part) => {
    const wrong = reachedFrom(part).flatMap((file) =>
      importsOf(textOf(file))
        .filter((specifier) => specifier.startsWith('node:') && specifier !== 'node:crypto')
        .map((specifier) => `${file} -> ${specifier}`),
    );
    const beyond = reachedFrom(part).filter((file) =>
      [...textOf(file).matchAll(/^import\s+(.*?)\s+from\s+'node:crypto'/gms)].some(
        ([, names]) => names !== '{ createHash }',
      ),
    );

    expect([...wrong, ...beyond]).toEqual([]);
  });
});

describe('form', () => {
  const tools = ['test/sandbox/**/*.ts', 'test/e2e/**/*.ts', 'test/explore/**/*.ts', 'scripts/*.ts'];
  const all = files('src/**/*.ts', 'scripts/*.ts', 'test/**/*.ts');
  // Vitest dictates the form of a runner: a subclass, exported by default.
  const plugins = [...textOf('vitest.config.ts').matchAll(/\brunner: '([^']+)'/g)].map(([, file]) => file);

  const forbidden: readonly (readonly [what: string, pattern: RegExp, example: string])[] = [
    ['a default export', /\bexport\s+default\b/, 'export default 1;'],
    ['an enum', /\benum\s+\w+\s*\{/, 'const enum A { B }'],
    ['a class that is no error', /\bclass\s+\w+\b(?!\s+extends\s+\w*Error\b)/, 'class A extends B {}'],
    ['a namespace', /\bnamespace\s+\w+\s*\{/, 'namespace A {}'],
  ];

  test.each(forbidden)('no file has %s', (_, pattern, example) => {
    expect(pattern.test(codeOf(example))).toBe(true);
    expect(pattern.test(codeOf('class LockError extends Error {}'))).toBe(false);
    expect(all.filter((file) => !plugins.includes(file) && pattern.test(codeOf(textOf(file))))).toEqual([]);
  });

  test('no module of src/ keeps state', () => {
    expect(sources.filter((file) => /^(?:export\s+)?(?:let|var)\s/m.test(codeOf(textOf(file))))).toEqual([]);
  });

  test('nothing silences the compiler or the linter', () => {
    const silencer = new RegExp(`@ts-(?:ignore|nocheck|expect-error)|${'biome'}-ignore`);

    expect(files('src/**/*.ts', ...tools).filter((file) => silencer.test(textOf(file)))).toEqual([]);
  });

  test('file names are kebab-case', () => {
    expect(all.filter((file) => !/^[a-z0-9-]+(?:\.[a-z0-9-]+)*\.ts$/.test(posix.basename(file)))).toEqual([]);
  });
});
