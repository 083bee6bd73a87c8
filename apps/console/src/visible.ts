/** Shows control characters and invisible ones as signs such as `\u202e`, like the command line. */
import { options } from 'preact';
import { visibleText } from '../../../packages/site-config/src/output/visible.ts';

export { visibleText };

/** A page can show line breaks and tabs safely. */
const visibleLines = (text: string): string => text.replaceAll(/[^\n\t]+/gu, visibleText);

const visibleChildren = (children: unknown): unknown =>
  typeof children === 'string'
    ? visibleLines(children)
    : Array.isArray(children)
      ? children.map(visibleChildren)
      : children;

/** Applies to every text and tooltip that Preact renders from now on, so that no view can forget it. */
export function showUnseenCharacters(): void {
  options.vnode = ({ props }) => {
    if (typeof props !== 'object') return;
    const shown = props as { children?: unknown; title?: unknown };
    if (shown.children !== undefined) shown.children = visibleChildren(shown.children);
    if (typeof shown.title === 'string') shown.title = visibleLines(shown.title);
  };
}
