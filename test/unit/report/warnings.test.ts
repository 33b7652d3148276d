import { describe, expect, test } from 'vitest';
import { buildWarningsSection } from '../../../src/report/details.ts';

const renderWarningAsJson = (warning: string): string => JSON.stringify(buildWarningsSection([warning]));

describe('warnings in a report', () => {
  test('puts a warning’s YAML snippet in a code block below its sentence', () => {
    const text = renderWarningAsJson(
      'Argo CD owns <b>. Add:\n# a note\napiVersion: a/v1\nkind: A\nmetadata:\n  name: "```"',
    );

    expect(text).toContain(JSON.stringify('⚠️ Argo CD owns &#60;b&#62;. Add:').slice(1, -1));
    expect(text).toContain(
      JSON.stringify('````\n# a note\napiVersion: a/v1\nkind: A\nmetadata:\n  name: "```"\n````').slice(1, -1),
    );
  });

  test.each(['image: |\n  app=app:2\n  migrate=app:2', 'kubectl get pods\nkubectl get services'])(
    'keeps the line breaks of an input or of commands in a warning: %j',
    (lines) => {
      expect(renderWarningAsJson(`Write:\n${lines}`)).toContain(
        JSON.stringify(`\`\`\`\n${lines}\n\`\`\``).slice(1, -1),
      );
    },
  );

  test('puts the extra lines of another system’s message in a code block, so that they are not markup', () => {
    expect(buildWarningsSection(['the API server said\n# Headline'])?.body).toBe(
      '⚠️ the API server said\n\n```\n# Headline\n```',
    );
  });
});
