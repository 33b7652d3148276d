import { readdirSync } from 'node:fs';
import { join, posix } from 'node:path';
import { describe, expect, test } from 'vitest';
import {
  listImportSpecifiers,
  listRepositoryFiles,
  readRepositoryFile,
  stripCommentsAndLiterals,
} from '../../scripts/sources.ts';

// The folders of src/, from the bottom, as docs/architecture.md draws them. Each imports only from lower rows.
const GROUPS = [
  ['base'],
  ['core'],
  ['report', 'config', 'preflight'],
  ['adapters', 'releases', 'migrate'],
  ['front-ends'],
];

// The layers within those folders, from the bottom. A folder may import only from lower layers, and not from other
// folders in its own layer.
const MODEL = ['base/findings', 'base/kube', 'base/promql', 'base/model'];
const LAYERS: readonly (readonly string[])[] = [
  ['base/util'],
  // These four folders refer to each other's types, and count as one.
  MODEL,
  ['base/ports', 'base/kube/manifests'],
  ['base/kubeconfig', 'base/calls', 'base/traffic', 'core/analysis', 'core/workloads'],
  ['base/stored'],
  ['core/rollout/machine'],
  ['core/rollout/reconciler'],
  ['core/rollout'],
  ['adapters/routers', 'adapters/watchdog', 'report'],
  ['preflight/rules', 'config'],
  ['migrate'],
  ['adapters/cluster', 'adapters/providers', 'adapters/github', 'adapters/notifiers', 'adapters/system'],
  ['preflight', 'adapters/state', 'adapters/history'],
  ['releases/controllers', 'releases/whole-release'],
  ['releases/commands'],
  ['front-ends/bootstrap'],
  ['front-ends/action', 'front-ends/cli'],
  ['front-ends'],
];

// Other code may import only the files that lie directly in these folders. Their subfolders are private.
const FOLDERS_WITH_ENTRY_FILES = ['core/rollout', 'core/analysis', 'core/workloads', 'releases/whole-release'];
const MAX_ENTRY_FILES = 25;
/** The most of a folder's exported names that its entry files may pass on. */
const MAX_PUBLIC_SHARE = 0.4;

// Rules between subfolders: each key must not import from a folder that matches its pattern.
const FORBIDDEN_IMPORTS: Readonly<Record<string, RegExp>> = {
  'src/config/text': /^src\/config(?!\/text$)/,
  // Shared router code imports no specific router, and its weighted and sibling strategies do not import each other.
  'src/adapters/routers/base': /^src\/adapters\/routers(?!\/base$)/,
  'src/adapters/routers/base/sibling': /^src\/adapters\/routers(?!\/base)|\/weighted$/,
  'src/adapters/routers/base/weighted': /^src\/adapters\/routers(?!\/base)|\/sibling$/,
  'src/core/workloads/deployment/read': /^src\/core\/workloads(?!\/deployment\/read$)/,
};

// The folders of core/analysis/, along the flow of docs/decisions/analysis-flow.md. Each imports only from earlier ones.
const ANALYSIS_FLOW = [
  ...['statistics', 'logs', 'counting', 'service', 'windows'],
  ...['questions', 'pods', 'thresholds', 'experiments', 'verdict', 'poll', 'forecast'],
];

// The folders that may import each library. A library that is not listed here may not be imported in src/ at all.
const FOLDERS_BY_LIBRARY: Readonly<Record<string, readonly string[]>> = {
  '@actions/core': ['front-ends/action', 'adapters/github'],
  '@actions/github': ['adapters/github'],
  '@kubernetes/client-node': ['base/kubeconfig'],
  'node-fetch': ['adapters/system'],
  'p-limit': ['base/util', 'adapters/providers', 'releases/commands'],
  '@exodus/bytes': ['base/util'],
  yaml: ['config', 'migrate', 'base/kubeconfig', 'base/kube/manifests', 'front-ends/cli'],
  zod: [
    'base/model',
    'adapters/state',
    'config',
    'report',
    'adapters/providers',
    'releases/controllers',
    'adapters/history',
  ],
  '@prometheus-io/lezer-promql': ['base/promql'],
  'fastest-levenshtein': ['base/util', 'adapters/providers', 'preflight'],
  commander: ['front-ends/cli'],
  '@clack/prompts': ['front-ends/cli'],
  'log-update': ['front-ends/cli'],
  re2js: ['base/promql', 'base/model', 'base/util'],
  'markdown-table': ['migrate', 'report'],
};

// These folders may use a library only with `import type`, so that it is not loaded.
const FOLDERS_BY_TYPE_LIBRARY: Readonly<Record<string, readonly string[]>> = {
  '@kubernetes/client-node': ['base/kube'],
  '@lezer/common': ['base/promql', 'config'],
};

const PURE_FOLDERS = [
  ...[
    'base/util',
    ...MODEL,
    'core/analysis',
    'core/rollout/machine',
    'core/workloads',
    'adapters/routers',
    'adapters/watchdog',
    'report',
  ],
  ...[
    'base/kube/manifests',
    'preflight/rules',
    'adapters/providers/rules',
    'base/traffic',
    'config',
    'migrate',
    'releases/controllers/adapters',
    'releases/controllers/machine',
  ],
];

const IMPURE_PATTERNS: readonly (readonly [what: string, pattern: RegExp])[] = [
  ['the clock', /\bDate\s*\.\s*now\b|\bnew\s+Date\s*(?:\(\s*\)|[;,)\]}])|(?<!new\s)\bDate\s*\(|\bperformance\s*\./],
  ['randomness', /\bMath\s*\.\s*random\b|\brandom(?:UUID|Bytes|Int|FillSync)\b|\bgetRandomValues\b/],
  ['the process', /\bprocess\s*[.[]|\bglobalThis\b/],
  ['a timer', /\bset(?:Timeout|Interval|Immediate)\b|\bqueueMicrotask\b/],
  ['output', /\bconsole\s*\./],
  ['the network', /\bfetch\s*\(/],
];

const sources = listRepositoryFiles('src/**/*.ts');
const getLayerFolder = (file: string): string =>
  LAYERS.flat()
    .toSorted((a, b) => b.length - a.length)
    .find((folder) => file.startsWith(`src/${folder}/`)) ?? '';
const getGroup = (file: string): string => file.split('/')[1] ?? '';
const getLayerIndex = (folder: string): number => LAYERS.findIndex((layer) => layer.includes(folder));
const isCommitHash = (name: string): boolean => /^[0-9a-f]{7,}$/.test(name);
const isRelative = (specifier: string): boolean => specifier.startsWith('.');
const resolveImport = (from: string, specifier: string): string => posix.join(posix.dirname(from), specifier);
const getPackageName = (specifier: string): string =>
  specifier
    .split('/')
    .slice(0, specifier.startsWith('@') ? 2 : 1)
    .join('/');

const specifiersByFile = new Map(sources.map((file) => [file, listImportSpecifiers(readRepositoryFile(file))]));
const importsByFile = new Map(
  [...specifiersByFile].map(([file, specifiers]) => [
    file,
    specifiers.filter(isRelative).map((specifier) => resolveImport(file, specifier)),
  ]),
);

/** Lists the imports for which `isWrong` is true, as `from -> to`. */
const listImportsWhere = (isWrong: (file: string, target: string) => boolean): readonly string[] =>
  [...importsByFile].flatMap(([file, targets]) =>
    targets.filter((target) => isWrong(file, target)).map((target) => `${file} -> ${target}`),
  );

/** Lists a folder's files, and every file that they import directly or indirectly. */
const listTransitiveImports = (folder: string): readonly string[] => {
  const reached = new Set(listRepositoryFiles(`src/${folder}/**/*.ts`));
  for (const file of reached) for (const target of importsByFile.get(file) ?? []) reached.add(target);
  return [...reached];
};

/** Returns the files on the first import cycle that it finds, or null if there is none. */
const findImportCycle = (links: ReadonlyMap<string, readonly string[]>): readonly string[] | null => {
  const done = new Set<string>();
  const walk = (file: string, path: readonly string[]): readonly string[] | null => {
    if (path.includes(file)) return [...path.slice(path.indexOf(file)), file];
    if (done.has(file)) return null;
    for (const next of links.get(file) ?? []) {
      const cycle = walk(next, [...path, file]);
      if (cycle) return cycle;
    }
    done.add(file);
    return null;
  };
  for (const file of links.keys()) {
    const cycle = walk(file, []);
    if (cycle) return cycle;
  }
  return null;
};

const listImpurities = (code: string): readonly string[] =>
  IMPURE_PATTERNS.filter(([, pattern]) => pattern.test(code)).map(([impurity]) => impurity);

describe('the source scanner', () => {
  test('finds every form of import, and ignores imports in comments', () => {
    const text = [
      "import { a } from './a.ts';",
      "import type {\n  B,\n} from './b.ts';",
      "export { c } from './c.ts';",
      "import './d.ts';",
      "const e = await import('./e.ts');",
      "// import { f } from './f.ts';",
      "/* import { g } from './g.ts'; */",
    ].join('\n');

    expect([...listImportSpecifiers(text)].sort()).toEqual(['./a.ts', './b.ts', './c.ts', './d.ts', './e.ts']);
  });

  test('ignores comments, strings and regular expressions when it scans for impure code', () => {
    const template = '`x $' + '{process.pid} setTimeout`';
    const code = stripCommentsAndLiterals(
      `// Date.now\nconst a = 'Date.now'; const b = /Date.now'/; const c = ${template};`,
    );

    expect(listImpurities(code)).toEqual(['the process']);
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
  ])('the source scanner flags `%s` as impure', (code, impurity) => {
    expect(listImpurities(stripCommentsAndLiterals(code))).toContain(impurity);
  });

  test('treats `new Date(at)` as pure', () => {
    expect(listImpurities('new Date(at).toISOString()')).toEqual([]);
  });

  test('finds a cycle in an import graph', () => {
    const links = new Map([
      ['a', ['b']],
      ['b', ['c']],
      ['c', ['b']],
    ]);

    expect(findImportCycle(links)).toEqual(['b', 'c', 'b']);
  });
});

test('docs/architecture.md names only files that exist', () => {
  const named = [...readRepositoryFile('docs/architecture.md').matchAll(/`([\w-]+\/[\w/-]+\.ts)`/g)].map(
    ([, file = '']) => file,
  );
  const known = listRepositoryFiles('src/**/*.ts', 'test/contract/*.ts');

  expect(named.length).toBeGreaterThan(10);
  expect(named.filter((file) => !known.includes(`src/${file}`) && !known.includes(file))).toEqual([]);
});

describe('imports', () => {
  test("every file in src/ belongs to a layer, and every layer's folders exist", () => {
    expect(sources.filter((file) => getLayerFolder(file) === '')).toEqual([]);
    expect(LAYERS.flat().filter((folder) => !sources.map(getLayerFolder).includes(folder))).toEqual([]);
  });

  test('every relative import names an existing file, with its extension', () => {
    expect(listImportsWhere((_, target) => !importsByFile.has(target))).toEqual([]);
  });

  test('every import between folders goes to a lower layer', () => {
    const goesDown = (from: string, to: string): boolean =>
      from === to || getLayerIndex(to) < getLayerIndex(from) || (MODEL.includes(from) && MODEL.includes(to));

    expect(listImportsWhere((file, target) => !goesDown(getLayerFolder(file), getLayerFolder(target)))).toEqual([]);
  });

  // Adapters share a row with the releases, so only a front end can choose one. Other code gets it as an argument.
  test('every import between the folders of src/ goes to a lower row of the picture', () => {
    const getRow = (file: string): number => GROUPS.findIndex((row) => row.includes(getGroup(file)));

    expect([...new Set(sources.map(getGroup))].sort()).toEqual(GROUPS.flat().sort());
    expect(
      listImportsWhere((file, target) => getGroup(file) !== getGroup(target) && getRow(target) >= getRow(file)),
    ).toEqual([]);
  });

  describe.each(FOLDERS_WITH_ENTRY_FILES)('%s', (folder) => {
    const isInside = (file: string): boolean => file.startsWith(`src/${folder}/`);
    const entryFiles = listRepositoryFiles(`src/${folder}/*.ts`);
    const listExportedNames = (file: string): readonly string[] =>
      [...readRepositoryFile(file).matchAll(/^export (?:type )?\{([^}]*)\}|^export \w+ (\w+)/gm)].flatMap(
        ([, names, name]) => name ?? names?.replaceAll('type ', '').match(/\w+/g) ?? [],
      );

    test('other folders import only its entry files, and its own files import none', () => {
      expect(
        listImportsWhere((file, target) => isInside(target) && isInside(file) === entryFiles.includes(target)),
      ).toEqual([]);
    });

    test('its entry files export a small part of it, and nothing that other folders do not use', () => {
      const outside = sources.filter((file) => !isInside(file)).map(readRepositoryFile);
      const usedWords = new Set(outside.flatMap((text) => text.match(/\w+/g) ?? []));
      const publicNames = entryFiles.flatMap(listExportedNames);
      const allNames = new Set(sources.filter(isInside).flatMap(listExportedNames));

      expect(entryFiles.filter((file) => readRepositoryFile(file).includes('export *'))).toEqual([]);
      expect(publicNames.filter((name) => !usedWords.has(name))).toEqual([]);
      expect(publicNames.length / allNames.size).toBeLessThan(MAX_PUBLIC_SHARE);
    });
  });

  test('the core has few entry files', () => {
    const entryFiles = listRepositoryFiles(...FOLDERS_WITH_ENTRY_FILES.map((folder) => `src/${folder}/*.ts`));

    expect(entryFiles.length).toBeLessThanOrEqual(MAX_ENTRY_FILES);
  });

  test('no subfolder imports from a subfolder that is forbidden to it', () => {
    const { dirname } = posix;

    expect(
      Object.keys(FORBIDDEN_IMPORTS).filter((folder) => !sources.some((file) => dirname(file) === folder)),
    ).toEqual([]);
    expect(
      listImportsWhere((file, target) => FORBIDDEN_IMPORTS[dirname(file)]?.test(dirname(target)) === true),
    ).toEqual([]);
  });

  test('the folders of the analysis import one way, along its flow', () => {
    const getFolder = (file: string): string | undefined => /^src\/core\/analysis\/([^/]+)\//.exec(file)?.[1];
    const getPosition = (file: string): number => ANALYSIS_FLOW.indexOf(getFolder(file) ?? '');

    expect([...new Set(sources.flatMap((file) => getFolder(file) ?? []))].sort()).toEqual(ANALYSIS_FLOW.toSorted());
    expect(
      listImportsWhere((file, target) => getPosition(file) >= 0 && getPosition(target) > getPosition(file)),
    ).toEqual([]);
  });

  test('a question sees windows of counts, and never the rollout', () => {
    const questions = listRepositoryFiles('src/core/analysis/questions/**/*.ts');

    expect(questions.length).toBeGreaterThan(10);
    expect(questions.filter((file) => /\bRollout\b/.test(readRepositoryFile(file)))).toEqual([]);
  });

  test('the rollout and the reports read planned metrics, and never the entries of the input', () => {
    const files = sources.filter((file) => /^src\/(core|report)\//.test(file));

    // Pre-flight binds the queries of entries that it has not resolved yet.
    expect(
      files.filter((file) => /\b(Metric|Evidence|Counted|Latency|Measured)Spec\b/.test(readRepositoryFile(file))),
    ).toEqual(['src/core/rollout/reconciler/sampling.ts']);
  });

  test('src/ has no import cycle, including type imports', () => {
    expect(findImportCycle(importsByFile)).toBeNull();
  });

  test('each library is imported only in the folders that may use it', () => {
    const isTypeOnly = (file: string, specifier: string): boolean =>
      FOLDERS_BY_TYPE_LIBRARY[getPackageName(specifier)]?.includes(getLayerFolder(file)) === true &&
      !listImportSpecifiers(readRepositoryFile(file).replace(/^import type [^;]*;/gm, '')).includes(specifier);
    const violations = [...specifiersByFile].flatMap(([file, specifiers]) =>
      specifiers
        .filter((specifier) => !isRelative(specifier) && !specifier.startsWith('node:'))
        .filter(
          (specifier) =>
            !FOLDERS_BY_LIBRARY[getPackageName(specifier)]?.includes(getLayerFolder(file)) &&
            !isTypeOnly(file, specifier),
        )
        .map((specifier) => `${file} -> ${specifier}`),
    );

    expect(violations).toEqual([]);
  });

  test('src/base/ports exports only types', () => {
    const values = listRepositoryFiles('src/base/ports/*.ts').filter((file) =>
      /\bexport\s+(?:async\s+)?(?:const|let|var|function|class)\b/.test(
        stripCommentsAndLiterals(readRepositoryFile(file)),
      ),
    );

    expect(values).toEqual([]);
  });

  test.each(['test/sandbox', 'test/e2e', 'test/explore', 'test/acceptance', 'test/processes'])(
    '%s imports nothing from src/',
    (folder) => {
      const violations = listRepositoryFiles(
        `${folder}/**/${/acceptance|processes/.test(folder) ? '*' : '!(*.test)'}.ts`,
      ).flatMap((file) =>
        listImportSpecifiers(readRepositoryFile(file))
          .filter((specifier) => isRelative(specifier) && resolveImport(file, specifier).startsWith('src/'))
          .map((specifier) => `${file} -> ${specifier}`),
      );

      expect(violations).toEqual([]);
    },
  );
});

describe('what earlier versions stored', () => {
  const UPGRADE_FOLDER = 'src/base/stored/upgrade/';
  const signs: readonly (readonly [what: string, pattern: RegExp, example: string])[] = [
    [
      'an earlier version of the action',
      /\b(?:earl(?:y|ier)|older|previous|released) (?:version|release)s? of (?:the|this) action\b|\breleased versions\b/i,
      'Unset if an earlier version of the action saved it.',
    ],
    [
      'one of its version numbers',
      /\bversions? (?:0\.1|1\.[012])\.0\b|\bstate versions? [123]\b/i,
      'Version 1.0.0 saved none.',
    ],
    [
      'a commit that has fixtures',
      new RegExp(
        `\\b(?:${readdirSync(join(import.meta.dirname, '../released'))
          .filter(isCommitHash)
          .join('|')})`,
      ),
      'as bbafa646 did',
    ],
    [
      'a name that only earlier versions stored',
      /\b(?:rung|clumps|conduct|keyOwner|previous-encrypted|rollback-key|yield-traffic)\b/,
      'plan.conduct',
    ],
    ['a comparison with a version of the state', /schemaVersion'?\]? [<>!=]=* \d/, "state['schemaVersion'] === 1"],
  ];
  /** Joins the lines of each comment, so that a phrase is found across a line break. */
  const readUnwrapped = (file: string): string => readRepositoryFile(file).replace(/\s*\n\s*(?:\*|\/\/) /g, ' ');

  test.each(signs)('no file outside the upgrade folder has %s', (_, pattern, example) => {
    expect(pattern.test(example)).toBe(true);
    expect(sources.filter((file) => !file.startsWith(UPGRADE_FOLDER) && pattern.test(readUnwrapped(file)))).toEqual([]);
  });

  test('no schema of the model fills in a missing value', () => {
    const fillsIn = (file: string): boolean => /\.(?:default|prefault|catch)\(/.test(readRepositoryFile(file));

    expect(listRepositoryFiles('src/base/model/*.ts').filter(fillsIn)).toEqual([]);
  });

  test('the steps of the upgrade do not depend on the model, and only `state.ts` runs them', () => {
    const stateFile = `${UPGRADE_FOLDER}state.ts`;
    const reached = new Set([stateFile]);
    for (const file of reached) for (const target of importsByFile.get(file) ?? []) reached.add(target);
    const isStep = (file: string): boolean =>
      file !== stateFile && file.startsWith(UPGRADE_FOLDER) && reached.has(file);

    expect(
      [...reached].filter((file) => !file.startsWith(UPGRADE_FOLDER) && !file.startsWith('src/base/util/')),
    ).toEqual([]);
    expect(listImportsWhere((file, target) => !file.startsWith(UPGRADE_FOLDER) && isStep(target))).toEqual([]);
  });
});

describe('purity', () => {
  test.each(PURE_FOLDERS)('%s has no clock, randomness, timer, environment, output or network', (folder) => {
    const violations = listTransitiveImports(folder).flatMap((file) =>
      listImpurities(stripCommentsAndLiterals(readRepositoryFile(file))).map((impurity) => `${file}: ${impurity}`),
    );

    expect(violations).toEqual([]);
  });

  // `createHash` is allowed, because a hash is a pure function.
  test.each(PURE_FOLDERS)('%s imports nothing from Node except `createHash`', (folder) => {
    const violations = listTransitiveImports(folder).flatMap((file) =>
      listImportSpecifiers(readRepositoryFile(file))
        .filter((specifier) => specifier.startsWith('node:') && specifier !== 'node:crypto')
        .map((specifier) => `${file} -> ${specifier}`),
    );
    const cryptoViolations = listTransitiveImports(folder).filter((file) =>
      [...readRepositoryFile(file).matchAll(/^import\s+(.*?)\s+from\s+'node:crypto'/gms)].some(
        ([, names]) => names !== '{ createHash }',
      ),
    );

    expect([...violations, ...cryptoViolations]).toEqual([]);
  });
});

describe('code conventions', () => {
  const tools = ['test/sandbox/**/*.ts', 'test/e2e/**/*.ts', 'test/explore/**/*.ts', 'scripts/*.ts'];
  const allFiles = listRepositoryFiles('src/**/*.ts', 'scripts/*.ts', 'test/**/*.ts');
  // Vitest requires a custom runner to be a subclass and a default export.
  const plugins = [...readRepositoryFile('vitest.config.ts').matchAll(/\brunner: '([^']+)'/g)].map(([, file]) => file);

  const forbidden: readonly (readonly [what: string, pattern: RegExp, example: string])[] = [
    ['a default export', /\bexport\s+default\b/, 'export default 1;'],
    ['an enum', /\benum\s+\w+\s*\{/, 'const enum A { B }'],
    ['a namespace', /\bnamespace\s+\w+\s*\{/, 'namespace A {}'],
  ];

  test.each(forbidden)('no file has %s', (_, pattern, example) => {
    expect(pattern.test(stripCommentsAndLiterals(example))).toBe(true);
    expect(
      allFiles.filter(
        (file) => !plugins.includes(file) && pattern.test(stripCommentsAndLiterals(readRepositoryFile(file))),
      ),
    ).toEqual([]);
  });

  test('no module in src/ has a top-level `let` or `var`', () => {
    expect(
      sources.filter((file) =>
        /^(?:export\s+)?(?:let|var)\s/m.test(stripCommentsAndLiterals(readRepositoryFile(file))),
      ),
    ).toEqual([]);
  });

  test('no source or tool file suppresses compiler or linter errors', () => {
    const suppressionPattern = new RegExp(`@ts-(?:ignore|nocheck|expect-error)|${'biome'}-ignore`);

    expect(
      listRepositoryFiles('src/**/*.ts', ...tools).filter((file) => suppressionPattern.test(readRepositoryFile(file))),
    ).toEqual([]);
  });

  test('file names are kebab-case', () => {
    expect(allFiles.filter((file) => !/^[a-z0-9-]+(?:\.[a-z0-9-]+)*\.ts$/.test(posix.basename(file)))).toEqual([]);
  });
});
