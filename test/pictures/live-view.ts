// Renders the CLI's live view of a saved rollout as HTML, in the colours of a dark terminal.

import type { Rollout } from '../../src/base/model/rollout.ts';
import { renderRolloutView } from '../../src/front-ends/cli/view.ts';
import { escapeForHtml } from '../e2e/receivers/chat.ts';

const STYLE = `body { margin: 0; padding: 18px 20px; background: #0d1117; color: #e6edf3 }
  pre { margin: 0; font: 14px/1.4 "DejaVu Sans Mono", "Liberation Mono", monospace }
  .bold { font-weight: bold } .dim { opacity: .6 } .red { color: #ff7b72 } .green { color: #3fb950 } .yellow { color: #e3b341 }`;

export const renderLiveViewHtml = (saved: Rollout): string => {
  // A release from a terminal has no workflow run to link to.
  const rollout = { ...saved, plan: { ...saved.plan, run: { ...saved.plan.run, url: null } } };
  const view = renderRolloutView(
    rollout,
    saved.stage.countedUntil,
    (style, text) => `<span class="${style}">${escapeForHtml(text)}</span>`,
  );
  return `<!doctype html><meta charset="utf-8"><style>${STYLE}</style><pre>${view}</pre>`;
};
