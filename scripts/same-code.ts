// Prints a hash of the minified action and CLI. A commit that only renames functions, variables and types, or rewrites
// comments, keeps the hash. A changed property name, string, number or order of statements changes it.
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { rolldown } from 'rolldown';

const ROOT = join(import.meta.dirname, '..');
const isPackage = (id: string): boolean => !id.startsWith('.') && !id.startsWith(ROOT);

const hash = createHash('sha256');
for (const entry of ['src/front-ends/action.ts', 'src/front-ends/cli.ts']) {
  const build = await rolldown({ input: join(ROOT, entry), platform: 'node', external: isPackage, logLevel: 'silent' });
  const { output } = await build.generate({ format: 'esm', minify: true, codeSplitting: false, comments: false });
  hash.update(output[0].code);
}
console.log(hash.digest('hex').slice(0, 16));
