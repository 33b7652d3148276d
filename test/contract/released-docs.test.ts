// A workflow that follows the docs of a released version keeps its meaning. test/released/capture-docs.ts saves them.
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { listRepositoryFiles, REPOSITORY_ROOT, readRepositoryFile } from '../../scripts/sources.ts';
import { type CapturedDocExample, createExampleReader } from '../released/doc-examples.ts';

const reader = await createExampleReader(REPOSITORY_ROOT);

describe.each(listRepositoryFiles('test/released/*/docs/examples.yaml'))('%s', (fixture) => {
  const examples: readonly CapturedDocExample[] = parse(readRepositoryFile(fixture));

  test.each(examples)('accepts the example in $where, with the meaning that it had', async (example) => {
    const { errors, values } = await reader.read(example);

    expect(errors).toEqual([]);
    expect(values).toMatchObject(example.meaning);
  });

  test.each(examples.filter(({ file }) => file !== undefined))(
    'reads the config file in $where alike with a byte order mark and CRLF',
    async (example) => {
      const file = `\uFEFF${example.file?.replaceAll('\n', '\r\n')}`;

      expect(await reader.read({ ...example, file })).toEqual(await reader.read(example));
    },
  );
});
