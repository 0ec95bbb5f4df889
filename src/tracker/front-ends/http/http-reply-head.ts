/**
 * Returns the head of the reply to an announce or a scrape.
 * @param closes whether the connection ends after this reply
 * @param more further header lines, each with its line break
 */
export function replyHead(status: 200 | 503, bodyBytes: number, closes: boolean, more = ''): string {
  return `${STATUS_LINES[status]}\r\nContent-Type: text/plain\r\nContent-Length: ${bodyBytes}\r\n${more}${closes ? CLOSE : ''}\r\n`;
}

const STATUS_LINES = { 200: 'HTTP/1.1 200 OK', 503: 'HTTP/1.1 503 Service Unavailable' } as const;
const CLOSE = 'Connection: close\r\n';
