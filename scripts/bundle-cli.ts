// Bundles the CLI for a fast start: one chunk for each subcommand, and large libraries only on first use. The format is
// CommonJS, because an ES import of `node:http` evaluates all its exports, which loads Node's own copy of undici.
import { writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { build, type OutputOptions, type Plugin } from 'rolldown';

/**
 * Most commands never call these libraries. The last four are imported by the Kubernetes client, so our code cannot
 * defer them with `import()`. A library that is imported by its default export cannot be listed.
 */
const LAZY_LIBRARIES = [
  '@actions/core',
  '@actions/github',
  '@prometheus-io/lezer-promql',
  'log-update',
  're2js',
  'openid-client',
  'socks',
  'socks-proxy-agent',
  'undici',
];

/** Renders a module with the library's exports, which loads the library when one of them is first read. */
const renderLazyModule = (loadExpression: string, exportNames: readonly string[]): string =>
  `let library;
for (const name of ${JSON.stringify(exportNames.toSorted())})
  Object.defineProperty(exports, name, { enumerable: true, get: () => (library ??= ${loadExpression})[name] });
`;

/** Returns the files that went into the bundle. */
export const bundleCli = async (entry: string, folder: string): Promise<readonly string[]> => {
  const libraryEntries = new Map<string, string>();
  const lazyLibraries: Plugin = {
    name: 'lazy-libraries',
    async resolveId(specifier, importer) {
      if (!LAZY_LIBRARIES.includes(specifier)) return null;
      const name = specifier.replace('@', '').replace('/', '-');
      const path = (await this.resolve(specifier, importer))?.id;
      if (path === undefined || (libraryEntries.get(name) ?? path) !== path)
        throw new Error(`${specifier} must resolve to exactly one version`);
      libraryEntries.set(name, path);
      return { id: `./lazy-${name}.js`, external: true };
    },
  };
  const output: OutputOptions = { format: 'cjs', strict: true, minify: true, chunkFileNames: '[name].js' };
  const program = await build({
    input: { index: entry },
    platform: 'node',
    plugins: [lazyLibraries],
    makeAbsoluteExternalsRelative: false,
    output: { ...output, dir: folder },
  });
  const input = Object.fromEntries([...libraryEntries].sort());
  const libraries = await build({
    input,
    platform: 'node',
    output: { ...output, exports: 'named', dir: join(folder, 'libraries') },
  });

  writeFileSync(join(folder, 'package.json'), '{ "type": "commonjs" }\n');
  const requireFromBundle = createRequire(join(folder, 'index.js'));
  for (const name of libraryEntries.keys()) {
    const libraryPath = `./libraries/${name}.js`;
    const library = requireFromBundle(libraryPath);
    // Rolldown puts all exports of a CommonJS library under `default`.
    const isCommonJs = Object.keys(library).join() === 'default';
    const loadExpression = `require('${libraryPath}')${isCommonJs ? '.default' : ''}`;
    const exportNames = Object.keys(isCommonJs ? library.default : library);
    writeFileSync(join(folder, `lazy-${name}.js`), renderLazyModule(loadExpression, exportNames));
  }
  return [...program.output, ...libraries.output].flatMap((file) => (file.type === 'chunk' ? file.moduleIds : []));
};
