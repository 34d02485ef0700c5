// SPDX-License-Identifier: Apache-2.0
// java Trusts.java KEYSTORE PEM: fails unless a Java client with this trust store accepts a server that sends the certificates in PEM.
import java.io.ByteArrayInputStream;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

class Trusts {
    public static void main(String[] args) throws Exception {
        var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(KeyStore.getInstance(new File(args[0]), "changeit".toCharArray()));
        String pem = Files.readString(Path.of(args[1]));
        var certificates = new ByteArrayInputStream(pem.substring(pem.indexOf("-----BEGIN CERTIFICATE-----")).getBytes());
        var chain = CertificateFactory.getInstance("X.509").generateCertificates(certificates).toArray(new X509Certificate[0]);
        ((X509TrustManager) factory.getTrustManagers()[0]).checkServerTrusted(chain, "ECDHE_ECDSA");
    }
}
