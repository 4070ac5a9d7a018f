// SPDX-License-Identifier: Apache-2.0

package main

import (
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"slices"
	"time"
)

const bodyBytes = 1024

// A header is the start of a body. The other bytes are random, so that compression gains nothing.
type header struct {
	created time.Duration // since the epoch of the bodySource
	serial  int
	key     int
}

type bodySource struct {
	epoch time.Time
	noise []byte
}

func newBodySource() *bodySource {
	s := &bodySource{epoch: time.Now(), noise: make([]byte, 1<<20)}
	rand.Read(s.noise) // never fails
	return s
}

func (s *bodySource) body(serial, key int) []byte {
	const stride = 1021 // a prime, so that offsets do not repeat
	offset := serial * stride % (len(s.noise) - bodyBytes)
	body := slices.Clone(s.noise[offset : offset+bodyBytes])
	binary.LittleEndian.PutUint64(body, uint64(time.Since(s.epoch)))
	binary.LittleEndian.PutUint32(body[8:], uint32(serial))
	binary.LittleEndian.PutUint32(body[12:], uint32(key))
	return body
}

func parseHeader(body []byte) (header, error) {
	if len(body) != bodyBytes {
		return header{}, fmt.Errorf("received a body of %d bytes instead of %d", len(body), bodyBytes)
	}
	return header{
		created: time.Duration(binary.LittleEndian.Uint64(body)),
		serial:  int(binary.LittleEndian.Uint32(body[8:])),
		key:     int(binary.LittleEndian.Uint32(body[12:])),
	}, nil
}
