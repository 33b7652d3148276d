// Reads manifests as a release does, for the `manifests` end-to-end suite, which cannot import src/. Standard input is
// a JSON array of texts, and standard output is an array with the result for each.
//
//    node scripts/read-manifests.ts [FOLDER]
//
// With FOLDER, its kubectl or Helm converts the manifests that the built-in parser rejects.
import { tmpdir } from 'node:os';
import { json } from 'node:stream/consumers';
import { createLocalTools } from '../src/adapters/system/tools.ts';
import { readManifestObjects } from '../src/releases/whole-release/objects/convert.ts';
import { parseKubeObjects } from '../src/releases/whole-release/objects/documents.ts';

const [toolFolder] = process.argv.slice(2);
const environment = { PATH: toolFolder, HOME: process.env['HOME'] };
const tools = createLocalTools({ workspace: tmpdir(), tempFolder: null, env: environment, exportKubeconfig: () => '' });

const results: unknown[] = [];
for (const text of (await json(process.stdin)) as readonly string[])
  results.push(
    toolFolder === undefined ? parseKubeObjects('app.yaml', text) : await readManifestObjects(tools, 'app.yaml', text),
  );
process.stdout.write(JSON.stringify(results));
