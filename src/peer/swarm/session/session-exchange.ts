/** What a session tells the `PieceExchange` of its content, and what it asks. */
export interface SessionExchange<Session> {
  readonly planner: {
    /** The peer now allows us to request more, or less. */
    update(session: Session): void;
  };
  readonly uploadSlots: { interestChanged(): void };
  readonly uploader: { pump(session: Session): void };
  readonly firstCopy: {
    hidesFrom(peerId: Uint8Array): boolean;
    confirmed(nowMs: number, session: Session, piece: number): void;
  };
  readonly demand: { revealed(session: Session): void };
  entered(session: Session, isHiding: boolean): void;
  introduced(session: Session): void;
  foundWireless(session: Session): void;
  rejected(session: Session, piece: number): void;
  extensionReceived(session: Session, extension: number, payload: Uint8Array): void;
}
