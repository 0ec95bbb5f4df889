/** `restore` leaves this empty file in the data folder if the backup's cluster was closed. The first start reads it. */
export const CLOSED_MARK = 'starts-closed';
