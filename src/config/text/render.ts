export { renderFinding as renderIssue } from '../../findings/position.ts';
