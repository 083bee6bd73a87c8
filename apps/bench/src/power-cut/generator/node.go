package main

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"net/url"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"time"
)

// A node derives its name, address and MAC address from its number, like site.ts. The first number is 1.
type node struct {
	number int
	// From the authority of `certs init`.
	certificate *tls.Certificate
	// For the next enrollment.
	nextKey *ecdsa.PrivateKey
	// Only for the action "wait".
	watch  *connection
	bundle bundle
	// Selects another member after a failure.
	moves int
}

func (n *node) version() int {
	version, _ := strconv.Atoi(strings.TrimSpace(n.bundle.header["version"]))
	return version
}

func (n *node) name() string { return fmt.Sprintf("n%06d", n.number) }

func (n *node) address() net.IP {
	at := n.number - 1
	return net.IPv4(127, byte(1+at/62_500), byte(at/250%250), byte(1+at%250))
}

func (n *node) macAddress() string {
	return fmt.Sprintf("02:00:00:%02x:%02x:%02x", byte(n.number>>16), byte(n.number>>8), byte(n.number))
}

func newNodes(certs string, skipped, count int) ([]*node, error) {
	pair, err := tls.LoadX509KeyPair(filepath.Join(certs, "client-ca.pem"), filepath.Join(certs, "client-ca.key"))
	if err != nil {
		return nil, err
	}
	authority, err := x509.ParseCertificate(pair.Certificate[0])
	if err != nil {
		return nil, err
	}
	nodes := make([]*node, count)
	for at := range nodes {
		nodes[at] = &node{number: skipped + at + 1}
	}
	return nodes, forEach(nodes, runtime.NumCPU(), func(n *node) error {
		key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		if err != nil {
			return err
		}
		der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{
			SerialNumber: big.NewInt(int64(n.number)),
			Subject:      pkix.Name{CommonName: n.name()},
			URIs:         []*url.URL{{Scheme: "pact", Host: "pact", Path: "/node/" + n.name()}},
			NotBefore:    time.Now().Add(-time.Hour),
			NotAfter:     time.Now().Add(24 * time.Hour),
			KeyUsage:     x509.KeyUsageDigitalSignature,
			ExtKeyUsage:  []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
		}, authority, key.Public(), pair.PrivateKey)
		n.certificate = &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
		return err
	})
}

// rekey creates the key of a diskless node. It runs before a storm, because a real node uses its own CPU for it.
func (n *node) rekey() (err error) {
	n.nextKey, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	return err
}

// signingRequest returns PEM. Its name is the channel binding of the connection.
func (n *node) signingRequest(c *connection) ([]byte, error) {
	state := c.secure.ConnectionState()
	binding, err := state.ExportKeyingMaterial("EXPORTER-Channel-Binding", nil, 32)
	if err != nil {
		return nil, err
	}
	request := &x509.CertificateRequest{Subject: pkix.Name{CommonName: fmt.Sprintf("%x", binding)}}
	der, err := x509.CreateCertificateRequest(rand.Reader, request, n.nextKey)
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der}), err
}
